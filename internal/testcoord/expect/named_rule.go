package expect

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"strings"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/words"
	"peerlab.example/peerlab/internal/valuetext"
)

// Check is the function of a named rule. It gets the answers of several peers as JSON, and returns what is
// wrong with them.
type Check func(ctx context.Context, answers map[string]json.RawMessage) error

// Unlike other errors of a Check, these do not mean that the answers are wrong.
var (
	ErrNoResult = errors.New("the expression returned no result")
	ErrEndless  = errors.New("the expression does not terminate")
	ErrTooLarge = errors.New("the expression needs too much memory")
)

// AppRule returns the probe for a rule of an application. Its function gets each result as JSON.
func AppRule(name string, rule app.Rule) Probe {
	probe := ruleProbe(rule.Command, false)
	probe.state = func(r record.Reply) string {
		if r.Result == "" && r.Output != "" {
			return quoteJSON(record.Plain("", r.Output))
		}
		return asJSON(valuetext.WithoutEscapes(r.Result), "null")
	}
	probe.Name = name
	probe.Check = func(_ context.Context, answers map[string]json.RawMessage) error { return rule.Check(answers) }
	return probe
}

// SuiteRule parses the command of a rule that a suite declares.
func (r ProbeReader) SuiteRule(name string, l words.Line, jq *JQ) (Probe, error) {
	question, path, err := r.answer(l)
	if err == nil && path.Text != "" {
		err = words.ErrorAt(l.Col(len(l.Words)-2), "", "a field selector is not allowed here; select fields in the expression")
	}
	probe := ruleProbe(question, jq.takesEmpty)
	probe.Name, probe.Check, probe.Reads = name, jq.check, jq.reads
	return probe, err
}

// ruleProbe returns the probe for the answers that the function of a named rule gets. If takesEmpty is set,
// null and an empty answer are real values.
func ruleProbe(question string, takesEmpty bool) Probe {
	probe := answerProbe(question, nil, Path{})
	look := probe.evaluate
	probe.evaluate = func(p *record.Peer, r record.Reply) Sample {
		s := look(p, r)
		if s.Fit == Hidden || takesEmpty && s.Fit == Lacking { // unlike "agree", a function picks what it compares
			s.Fit, s.Void = Compared, false
		}
		return s
	}
	return probe
}

// wholeAnswer returns an answer as JSON. A text that is JSON counts as that, because servers print their answers.
func wholeAnswer(r record.Reply) string {
	text := strings.TrimSpace(record.Plain(valuetext.WithoutEscapes(r.Result), r.Output))
	return asJSON(text, quoteJSON(text))
}

// asJSON returns a text without white space if it is JSON, and otherwise the fallback.
func asJSON(text, fallback string) string {
	var compact bytes.Buffer
	if json.Compact(&compact, []byte(text)) != nil {
		return fallback
	}
	return compact.String()
}

func quoteJSON(text string) string {
	var b strings.Builder
	encoder := json.NewEncoder(&b)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(text) // every string has a JSON form
	return strings.TrimSpace(b.String())
}
