package expect

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/itchyny/gojq"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// JQ is the jq expression of a rule that a suite declares. Its input is an object that maps each
// peer's name to its answer to a command. The rule holds if all results of the expression are true.
type JQ struct {
	// query is the parsed expression, with calls inserted that limit its memory.
	query *gojq.Query
	// reads lists the fields that the expression expects in the answers.
	reads []string
	// paths lists the plain paths that it reads.
	paths []JQPath
	// variables lists the names that the caller defines, without "$".
	variables []string
	// takesEmpty is set if the expression itself tests for empty answers, which then count as
	// values.
	takesEmpty bool
}

// asksIfEmpty matches a formatted expression that tests whether an answer is null or empty, or takes its length.
var asksIfEmpty = regexp.MustCompile(`\. (==|!=|//) (null|""|\[\])|(\(|; |\.\[\] \| )length\b`)

// ParseJQ returns an error unless an expression can run with these variables.
func ParseJQ(src string, variables ...string) (*JQ, error) {
	src = strings.TrimPrefix(src, "\ufeff")
	query, err := gojq.Parse(src)
	if wrong, ok := errors.AsType[*gojq.ParseError](err); ok && strings.Contains(src, "\n") {
		line := 1 + strings.Count(strings.TrimRight(src[:min(wrong.Offset, len(src))], "\r\n"), "\n")
		return nil, fmt.Errorf("line %d: %w", line, err)
	}
	if err != nil {
		return nil, err
	}
	if _, err := gojq.Compile(query, withVariables(variables)); err != nil {
		return nil, err
	}
	reads, paths, takesEmpty := fieldsRead(query), plainPaths(query), asksIfEmpty.MatchString(query.String())
	return &JQ{query: guarded(query), reads: reads, paths: paths, variables: variables, takesEmpty: takesEmpty}, nil
}

func withVariables(names []string) gojq.CompilerOption {
	return gojq.WithVariables(phrase.Each(names, func(name string) string { return "$" + name }))
}

// check runs the expression on the answers, with limits on its steps and memory. It returns nil if
// the rule holds.
func (e *JQ) check(ctx context.Context, answers map[string]json.RawMessage) error {
	return e.checkWith(ctx, answers, nil)
}

// checkWith is like check, with the values of the variables.
func (e *JQ) checkWith(ctx context.Context, answers, variables map[string]json.RawMessage) error {
	input, err := decodeAll(answers)
	if err != nil {
		return err
	}
	byName, err := decodeAll(variables)
	if err != nil {
		return err
	}
	b := &jqBudget{Context: ctx, maxBytes: minValueBytes, counted: map[valueAddress]any{}}
	for _, answer := range answers {
		b.maxBytes += valueBytesPerInputByte * len(answer)
	}
	code, err := gojq.Compile(e.query, append(b.guards(), withVariables(e.variables))...)
	if err != nil {
		return err
	}
	values := phrase.Each(e.variables, func(name string) any { return byName[name] })
	return checkResults(code.RunWithContext(b, input, values...))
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

// checkResults returns an error for the first result that is not true.
func checkResults(results gojq.Iter) error {
	outcome := ErrNoResult
	for result, ok := results.Next(); ok; result, ok = results.Next() {
		outcome = checkResult(result)
		if outcome != nil {
			break
		}
	}
	return outcome
}

func checkResult(result any) error {
	switch result := result.(type) {
	case gojq.ValueError: // from error("…")
		return fmt.Errorf("jq: %w", result)
	case error:
		return JQError{fmt.Errorf("jq: %w", result)}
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
	return JQError{fmt.Errorf("the expression returned %s; expected true, false or an error message",
		phrase.Shorten(string(text)))}
}

// JQError is the error of an expression that has failed, instead of saying that the answers are wrong.
type JQError struct{ error }

func (e JQError) Unwrap() error { return e.error }
