package expect

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/itchyny/gojq"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// mostSteps limits the work of an expression. A limit of time would not do, because virtual time stands
// still while the coordinator computes.
const mostSteps = 10_000_000

// CompileJQ returns the Check for an expression in jq. The answers are right if all its results are true.
func CompileJQ(src string) (Check, error) {
	src = strings.TrimPrefix(src, "\ufeff")
	query, err := gojq.Parse(src)
	if wrong, ok := errors.AsType[*gojq.ParseError](err); ok && strings.Contains(src, "\n") {
		line := 1 + strings.Count(strings.TrimRight(src[:min(wrong.Offset, len(src))], "\r\n"), "\n")
		return nil, fmt.Errorf("line %d: %w", line, err)
	}
	if err != nil {
		return nil, err
	}
	code, err := gojq.Compile(query)
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context, answers map[string]json.RawMessage) error {
		input, err := decodeAll(answers)
		if err != nil {
			return err
		}
		return judgeResults(code.RunWithContext(&stepLimit{Context: ctx}, input))
	}, nil
}

// decodeAll returns the answers as gojq needs them. Large integers keep all their digits.
func decodeAll(answers map[string]json.RawMessage) (map[string]any, error) {
	all := make(map[string]any, len(answers))
	for peer, answer := range answers {
		var value any
		decoder := json.NewDecoder(bytes.NewReader(answer))
		decoder.UseNumber()
		if err := decoder.Decode(&value); err != nil {
			return nil, fmt.Errorf("the answer of %s: %w", peer, err)
		}
		all[peer] = value
	}
	return all, nil
}

// judgeResults returns an error for the first result that is not true.
func judgeResults(results gojq.Iter) error {
	outcome := ErrNoResult
	for result, ok := results.Next(); ok; result, ok = results.Next() {
		if outcome = judgeResult(result); outcome != nil {
			break
		}
	}
	return outcome
}

func judgeResult(result any) error {
	switch result := result.(type) {
	case error:
		return fmt.Errorf("jq: %w", result)
	case bool:
		if result {
			return nil
		}
		return errors.New("the expression is false")
	case string:
		if result != "" {
			return errors.New(result)
		}
	}
	text, _ := gojq.Marshal(result) // it takes every value of gojq
	return fmt.Errorf("the expression gave %s; it must give true, false, or a text that says what is wrong",
		phrase.Shorten(string(text)))
}

// stepLimit is a context that ends after mostSteps calls of Done. gojq calls that before each step.
type stepLimit struct {
	context.Context //nolint:containedctx // it is a context
	steps           int
}

func (s *stepLimit) Done() <-chan struct{} {
	if s.steps++; s.steps <= mostSteps {
		return s.Context.Done()
	}
	done := make(chan struct{})
	close(done)
	return done
}

func (s *stepLimit) Err() error {
	if s.steps > mostSteps {
		return ErrEndless
	}
	return s.Context.Err()
}
