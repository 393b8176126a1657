package interp

import (
	"slices"
	"sync"

	"peerlab.example/peerlab/internal/testcoord/suite"
)

// runningSteps has the steps that run, in the order in which they began.
type runningSteps struct {
	mu    sync.Mutex
	steps []*suite.Step // guarded by mu
}

// add adds a step until remove is called.
func (r *runningSteps) add(s *suite.Step) (remove func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.steps = append(r.steps, s)
	return func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		at := slices.Index(r.steps, s)
		r.steps = slices.Delete(r.steps, at, at+1)
	}
}

func (r *runningSteps) all() []*suite.Step {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.steps)
}
