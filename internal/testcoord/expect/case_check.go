package expect

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// CaseCheck is what follows the command in an "expect" line of "workload mix". The zero CaseCheck
// accepts each answer that has a value.
type CaseCheck struct {
	path Path
	test *words.Value[Comparison] // may be nil
	jq   *JQ                      // if it is set, the other fields are not
}

// CaseAnswer is the input of a CaseCheck.
type CaseAnswer struct {
	// Text is the answer, and Cut is set if it is truncated.
	Text string
	Cut  bool
	// Vars holds all variables, and Own those of the case.
	Vars words.Vars
	Own  map[string]json.RawMessage
	// OK and Unknown count the case's requests with that outcome, by command.
	OK, Unknown map[string]int
}

// CaseResult is what a CaseCheck has found.
type CaseResult struct {
	// Wrong says why the answer is wrong, or is nil.
	Wrong error
	// Skipped is set if an expression has returned no result.
	Skipped bool
	// Present lists those of the check's Fields that the answer has.
	Present []string
}

// ErrNoValue is the error for an answer that is empty or null.
var ErrNoValue = errors.New("it is empty or null")

// ReadCaseCheck parses "[output|json PATH] [OP VALUE]".
func (env *Env) ReadCaseCheck(l words.Line) (*CaseCheck, error) {
	c := &CaseCheck{}
	switch {
	case l.Is(0, "output"):
		l = l.After(1)
	case l.Is(0, "json"):
		path, err := ReadFixedPath(l)
		if err != nil {
			return nil, err
		}
		c.path, l = path, l.After(2)
	}
	if len(l.Words) == 0 {
		return c, nil
	}
	if len(l.Words) == 1 {
		return nil, words.ErrorAt(l.Col(0), "", "expected an operator and a value; example: json state = paid")
	}
	test, err := words.Check(l, func(l words.Line) (Comparison, error) { return env.ReadComparison(l, "json state = paid") })
	c.test = &test
	if i := findWord(l, 2, "within", "json", "jq", "output"); i < len(l.Words) {
		const text = "unexpected %q: the line must end with its value; to compare it as text, quote the value"
		return nil, words.ErrorAt(l.Col(i), "", text, l.Words[i].Text)
	}
	if err == nil && test.V.Doubt != "" { // the service would get the blame
		err = words.ErrorAt(l.Col(1), "", "%s", test.V.Doubt)
	}
	return c, cmp.Or(err, checkColumn(c.path, test.V, l.After(1)))
}

// ReadFixedPath parses the first two words of "json PATH …". The path cannot have run-time variables.
func ReadFixedPath(l words.Line) (Path, error) {
	path, err := words.Word(l, 1, "a JSON path", readPath)
	if err == nil && !path.Known() {
		err = words.ErrorAt(l.Col(1), "", "this path is resolved before the run, so the only variables allowed are params")
	}
	return path.V, err
}

// CaseCheck returns the expression as a check. commands are those that the cases send.
func (e *JQ) CaseCheck(commands []string) (*CaseCheck, error) {
	for _, p := range e.paths {
		switch {
		case p[0] == "answer":
		case p[0] != "ok" && p[0] != "unknown":
			return nil, fmt.Errorf("the input has only .answer, .ok and .unknown; did you mean .answer%s?", p)
		case len(p) > 1 && !slices.Contains(commands, p[1]):
			return nil, fmt.Errorf("%s counts no command of this block; it has %s", p, phrase.List(commands))
		}
	}
	return &CaseCheck{jq: e}, nil
}

// ReadsAnswer reports whether the check looks at the content of the answer.
func (c *CaseCheck) ReadsAnswer() bool { return c.jq != nil || c.test != nil || c.path.Text != "" }

// Fields returns the fields that the check compares. Inside a jq function, only the name of a field
// is known, and not its path.
func (c *CaseCheck) Fields() []string {
	switch {
	case c.jq != nil:
		return append(phrase.Each(c.jq.paths, JQPath.String), c.jq.reads...)
	case c.path.Text != "":
		return []string{c.path.Text}
	}
	return nil
}

// Evaluate checks an answer. It returns an error if the check itself cannot run.
func (c *CaseCheck) Evaluate(ctx context.Context, a CaseAnswer) (found CaseResult, err error) {
	switch {
	case a.Cut && c.ReadsAnswer():
		return found, errors.New("cannot check the answer" + truncatedNote)
	case c.jq != nil:
		return c.jq.evaluateCase(ctx, a)
	}
	value, missing := c.path.value(replyOf(a.Text))
	if missing == nil {
		found.Present = c.Fields()
	}
	s := valueSample(value.Text, false)
	s.True = true
	if c.test != nil {
		test, err := c.test.Bind(a.Vars)
		if err != nil {
			return found, err
		}
		s = test.sample(value.Text, false)
	}
	switch {
	case missing == nil && s.True && !s.Void && s.Fit != Near:
	case isVoid(a.Text):
		found.Wrong = ErrNoValue
	default:
		found.Wrong = cmp.Or(missing, errors.New(s.Seen))
	}
	return found, nil
}

func (e *JQ) evaluateCase(ctx context.Context, a CaseAnswer) (found CaseResult, _ error) {
	input := map[string]json.RawMessage{"answer": json.RawMessage(wholeAnswer(replyOf(a.Text)))}
	input["ok"], _ = json.Marshal(a.OK) // these maps always have a JSON form
	input["unknown"], _ = json.Marshal(a.Unknown)
	found.Present = e.namesPresent(input, a.Own)
	var values []string
	for _, p := range e.paths {
		value := p.below(input[p[0]])
		if value != nil {
			found.Present = append(found.Present, p.String())
		}
		values = append(values, fmt.Sprintf("%s is %s", p, cmp.Or(phrase.Shorten(string(value)), "missing")))
	}
	switch err := e.checkWith(ctx, input, a.Own); {
	case errors.Is(err, ErrEndless), errors.Is(err, ErrTooLarge):
		return found, err
	case isVoid(a.Text) && (err != nil || !e.readsWholeAnswer()): // in jq, null <= 1 is true
		found.Wrong = ErrNoValue
	case errors.Is(err, ErrNoResult):
		found.Skipped = true
	case err != nil:
		found.Wrong = errors.New(strings.Join(append([]string{phrase.Shorten(err.Error())}, values...), "; "))
	}
	return found, nil
}

// namesPresent returns those of the fields that the expression reads which exist at some depth. The
// names of variables and of unused counts are left out, so that they cannot hide a typo.
func (e *JQ) namesPresent(input, variables map[string]json.RawMessage) []string {
	used := maps.Clone(input)
	maps.DeleteFunc(used, func(name string, _ json.RawMessage) bool {
		return name != "answer" && !slices.Contains(e.reads, name)
	})
	all, _ := json.Marshal([]any{used, slices.Collect(maps.Values(variables))}) // all parts are JSON
	whole := Sample{State: string(all)}
	return slices.DeleteFunc(slices.Clone(e.reads), func(name string) bool { return !whole.HasField(name) })
}

// readsWholeAnswer reports whether the expression uses .answer itself, and not only its fields.
func (e *JQ) readsWholeAnswer() bool {
	return slices.ContainsFunc(e.paths, func(p JQPath) bool { return p.String() == ".answer" })
}

// PickJSON is like Pick, but keeps the type of the value, and rejects an empty one.
func (path Path) PickJSON(answer string) (json.RawMessage, error) {
	r := replyOf(answer)
	value, err := path.Pick(r)
	if err == nil && isVoid(value.Text) {
		err = fmt.Errorf("no value in %s", record.Quoted(answer))
	}
	return follow(json.RawMessage(wholeAnswer(r)), path.Steps), err
}

// replyOf returns the reply of a command whose operation has this result.
func replyOf(result string) record.Reply { return record.Reply{Result: quoteJSON(result)} }
