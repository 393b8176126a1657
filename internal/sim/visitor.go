package sim

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"sync"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/interp"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// Visitor runs the lines of a suite that a user types at the prompt of a replay, such as "alice
// member list". It works inside the simulation, and collects the steps that each line causes.
type Visitor struct {
	live interp.Live

	mu    sync.Mutex
	steps []record.Step // guarded by mu; those of the current line
}

// NewVisitor returns a visitor of a run whose steps have begun.
func NewVisitor(c *interp.Coordinator) *Visitor {
	v := &Visitor{}
	v.live = c.Live(func(c record.Change) {
		v.mu.Lock()
		defer v.mu.Unlock()
		if c.Step != nil && c.Step.Status != record.Running {
			v.steps = append(v.steps, *c.Step)
		}
	})
	v.live.Visiting = true
	return v
}

// Ask runs a line of a suite, and returns an Answered as JSON.
func (v *Visitor) Ask(ctx context.Context, line string) []byte {
	// A line with this prefix is no command. It asks for samples of the peers' state.
	if subject, ok := strings.CutPrefix(line, snapshotPrefix); ok {
		text, _ := json.Marshal(Answered{Readings: v.live.Snapshot(ctx, subject)}) // cannot fail
		return text
	}
	passed, err := v.live.Run(ctx, line)
	v.mu.Lock()
	defer v.mu.Unlock()
	a := Answered{Passed: passed, Steps: v.steps}
	v.steps = nil
	if err != nil {
		a.Err = errorText(err)
	}
	text, _ := json.Marshal(a) // cannot fail
	return text
}

// errorText returns the syntax errors of a line without their positions.
func errorText(err error) string {
	if mistakes, ok := errors.AsType[suite.Errors](err); ok {
		return strings.Join(phrase.Each(mistakes, func(m *suite.Error) string { return m.Mistake.Error() }), "; ")
	}
	return err.Error()
}
