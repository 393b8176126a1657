package interp

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// runCapture sets a variable to the result of a command.
func (f *stepRunner) runCapture(ctx context.Context, a *suite.Capture) error {
	sent, err := f.send(ctx, &a.Command)
	if err != nil {
		return err
	}
	return f.assign(a.Assignment, answersOf(sent))
}

// pick returns the part of a peer's answer that an assignment selects.
func (f *stepRunner) pick(a suite.Assignment, got *record.Peer) (command.Variable, error) {
	path, err := a.Path.Bind(f.varsAt(got.Name))
	if err != nil {
		return command.Variable{}, err
	}
	value, err := path.Pick(record.Reply{Result: got.Result, Output: got.Output, Unshown: got.Unshown})
	if err != nil {
		return value, &record.Verdict{Summary: err.Error(), Kind: expect.NoValue}
	}
	return value, nil
}

// assign sets a variable to a value from the answers, which must be the same at all peers.
func (f *stepRunner) assign(a suite.Assignment, answers []*record.Peer) (err error) {
	values := make([]command.Variable, len(answers))
	for i, got := range answers {
		values[i], err = f.pick(a, got)
		if err != nil {
			return fmt.Errorf("%s: %w", got.Name, err)
		}
	}
	// Exact is the full form of a value whose displayed Text hides something. Two values agree if
	// either form is equal.
	differs := func(v command.Variable) bool {
		return v.Text != values[0].Text && v.ExactText() != values[0].ExactText()
	}
	if slices.ContainsFunc(values, differs) {
		out := &record.Verdict{Summary: "the peers do not agree on the value of $" + a.Variable}
		for i, name := range f.names {
			out.Details = append(out.Details, fmt.Sprintf("%s has %s", name, strconv.Quote(phrase.Shorten(values[i].Text))))
		}
		return out
	}
	f.trace.Detail("%s = %s", a.Variable, strconv.Quote(phrase.Shorten(values[0].Text)))
	emptyField := a.Path.V.Text != "" && values[0].Text == ""
	if len(values) > 1 && (emptyField || !expect.ProvesAgreement(answers[0])) {
		warning := record.Valueless.At(f.names, "$%s is %s, which is empty or not shown in full, so the peers may differ",
			a.Variable, record.Quoted(values[0].Text))
		if err := f.warnOrFail([]record.Warning{warning.FailsStrict(expect.NoValue)}); err != nil {
			return err
		}
	}
	return f.coord.set(a.Variable, values[0])
}

// maxValue is the maximum length of a variable's value in bytes.
const maxValue = 64 << 10

// Variable returns the value of a variable that a step or a param has set.
func (c *Coordinator) Variable(name string) (command.Variable, error) {
	stored, _ := c.vars.Load(name)
	value, ok := stored.(command.Variable)
	if !ok {
		return value, fmt.Errorf("$%s has no value, because the line that sets it did not run", name)
	}
	return value, nil
}

func (c *Coordinator) set(name string, value command.Variable) error {
	if len(value.Text) > maxValue {
		return fmt.Errorf("the value of $%s is longer than %d bytes", name, maxValue)
	}
	c.vars.Store(name, value)
	return nil
}
