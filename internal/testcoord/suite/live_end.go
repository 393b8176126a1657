package suite

import (
	"context"
	"slices"
	"sync"

	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/invariant"
)

// typed has the lines of Live that wait for the end of the run.
type typed struct {
	mu         sync.Mutex // guards all below
	invariants []*invariant.Invariant
	measures   []*expect.Measure
	rules      []*keptRule
	cleanup    []*Step
	over       bool // whether endTyped has judged them
}

// keepTyped takes what the parsed suite has gained since before. Rules watch the peers from now on.
func (c *Coordinator) keepTyped(ctx context.Context, before, now *Suite) {
	t := &c.typed
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.over {
		return
	}
	t.invariants = append(t.invariants, now.Invariants[len(before.Invariants):]...)
	t.measures = append(t.measures, now.Measures[len(before.Measures):]...)
	t.cleanup = append(t.cleanup, now.Cleanup[len(before.Cleanup):]...)
	if rules := now.Rules[len(before.Rules):]; len(rules) > 0 {
		t.rules = append(t.rules, c.keepRules(context.WithoutCancel(ctx), rules, func() {})...)
	}
}

// endTyped judges the typed invariants, and returns the typed cleanup blocks.
func (c *Coordinator) endTyped(ctx context.Context) []*Step {
	t := &c.typed
	t.mu.Lock()
	defer t.mu.Unlock()
	t.over = true
	c.judge(t.invariants, slices.DeleteFunc(t.measures, func(m *expect.Measure) bool { return m.Rate }))
	c.judgeRules(context.WithoutCancel(ctx), t.rules)
	return t.cleanup
}

// forTheEnd returns the number of invariants and cleanup blocks.
func (s *Suite) forTheEnd() int { return len(s.Invariants) + len(s.Rules) + len(s.Cleanup) }
