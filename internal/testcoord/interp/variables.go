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

// runCapture sets a variable to the result of a command, which must be the same at all peers.
func (f *stepRunner) runCapture(ctx context.Context, a *suite.Capture) error {
	sent, err := f.send(ctx, &a.Command)
	if err != nil {
		return err
	}
	values := make([]command.Variable, len(f.names))
	for i := range f.names {
		got := sent.Answer(i)
		values[i] = command.Variable{Text: record.Plain(got.Result, got.Output), Exact: record.Plain(got.Unshown.Exact, "")}
	}
	// Exact is the full form of a value whose displayed Text hides something. Two values agree if
	// either form is equal.
	differs := func(v command.Variable) bool {
		return v.Text != values[0].Text && v.ExactText() != values[0].ExactText()
	}
	if slices.ContainsFunc(values, differs) {
		out := &record.Verdict{Summary: "the peers do not agree on the value of $" + a.Name}
		for i, name := range f.names {
			out.Details = append(out.Details, fmt.Sprintf("%s has %s", name, strconv.Quote(phrase.Shorten(values[i].Text))))
		}
		return out
	}
	f.trace.Detail("%s = %s", a.Name, strconv.Quote(phrase.Shorten(values[0].Text)))
	if len(values) > 1 && !expect.ProvesAgreement(sent.Answer(0)) {
		warning := record.Valueless.At(f.names, "$%s is %s, which is empty or not shown in full, so the peers may differ",
			a.Name, record.Quoted(values[0].Text))
		if err := f.warnOrFail([]record.Warning{warning.FailsStrict(expect.NoValue)}); err != nil {
			return err
		}
	}
	return f.coord.set(a.Name, values[0])
}

// maxValue is the maximum length of a variable's value in bytes.
const maxValue = 64 << 10

// variable returns the value of a variable that a step or a param has set.
func (c *Coordinator) variable(name string) (command.Variable, error) {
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
