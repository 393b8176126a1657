package interp

import (
	"context"
	"slices"
	"sync"

	"peerlab.example/peerlab/internal/record"
)

// Some measures are taken by a step that samples the peers, such as "measure NAME rate METRIC for
// D". This file has what these steps share.

// peersDownByFault returns those of the peers that churn or chaos has temporarily taken down. A
// step that measures nothing may pass only if there are such peers.
func (c *Coordinator) peersDownByFault(names []string) []string {
	return c.Select(names, func(s record.PeerStatus) bool { return s.Away })
}

// activeMeasures tracks the measure steps in progress, so that an expectation can wait for them.
type activeMeasures struct {
	mu sync.Mutex
	// steps has, for the name of each measure, a channel for each step that has begun to take it.
	// The channel is closed when that step ends. mu guards the map.
	steps map[string][]chan struct{}
}

// begin notes a step that takes some measures, until end is called.
func (m *activeMeasures) begin(names ...string) (end func()) {
	ended := make(chan struct{})
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.steps == nil {
		m.steps = map[string][]chan struct{}{}
	}
	for _, name := range names {
		m.steps[name] = append(m.steps[name], ended)
	}
	return func() { close(ended) }
}

// await waits for the steps that have begun to take a measure.
func (m *activeMeasures) await(ctx context.Context, name string) error {
	m.mu.Lock()
	steps := slices.Clone(m.steps[name])
	m.mu.Unlock()
	for _, ended := range steps {
		select {
		case <-ended:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return nil
}
