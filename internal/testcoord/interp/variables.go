package interp

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// The result must be the same at all peers.
func (f *flow) runCapture(ctx context.Context, a *suite.Capture) error {
	sent, err := f.send(ctx, &a.Command)
	if err != nil {
		return err
	}
	values := make([]string, len(f.names))
	for i := range f.names {
		got := sent.Answer(i)
		values[i] = record.Plain(got.Result, got.Output)
	}
	if len(slices.Compact(slices.Clone(values))) > 1 {
		out := &crew.Failure{Msg: "the peers do not agree on the value of $" + a.Name}
		for i, name := range f.names {
			out.Details = append(out.Details, fmt.Sprintf("%s has %s", name, strconv.Quote(phrase.Shorten(values[i]))))
		}
		return out
	}
	f.trace.Detail("%s = %s", a.Name, strconv.Quote(phrase.Shorten(values[0])))
	return f.coord.set(a.Name, values[0])
}

// maxValue is the maximum length of a variable's value in bytes.
const maxValue = 64 << 10

// variable returns the value of a variable that a step or a param has set.
func (c *Coordinator) variable(name string) (string, error) {
	if value, ok := c.vars.Load(name); ok {
		return value.(string), nil //nolint:forcetypeassert // all values are strings
	}
	return "", fmt.Errorf("$%s has no value, because the line that sets it did not run", name)
}

func (c *Coordinator) set(name, value string) error {
	if len(value) > maxValue {
		return fmt.Errorf("the value of $%s is longer than %d bytes", name, maxValue)
	}
	c.vars.Store(name, value)
	return nil
}
