package suite

import (
	"slices"
	"sync"
)

// traits say what a step is. Its kind and its parser set them.
type traits uint16

const (
	usesPeers   traits = 1 << iota // it fails if its peers are away, so it takes turns with chaos
	sparesPeers                    // it leaves its peers in a state that a restart or another fault would change
	lingers                        // it mainly lets time pass, so faults between steps may begin during it
	changesLab                     // it belongs to the steps that break and repair the lab
	waits                          // it waits for other steps
	ofRouters                      // its peers must have routers
	sendsLoad                      // it is a workload
	readsLab                       // it judges only what the lab counts or reads, so it asks nothing of its peers
	neverFails                     // it only records whether something was true
	heading                        // it begins a section, and does nothing

	hasBody     // it begins a block
	repeats     // its block has rounds
	concurrent  // the lines of its block run at the same time
	listsFaults // the lines of its block are timed faults, and no steps
	runsLast    // its block runs at the end of the run
)

// is reports whether the step has any of these traits.
func (s *Step) is(t traits) bool { return s.traits&t != 0 }

// runningSteps has the steps that run, in the order in which they began.
type runningSteps struct {
	mu    sync.Mutex
	steps []*Step // guarded by mu
}

// add adds a step until remove is called.
func (r *runningSteps) add(s *Step) (remove func()) {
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

func (r *runningSteps) all() []*Step {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.steps)
}
