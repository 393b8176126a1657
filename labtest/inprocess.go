package labtest

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"sync"
	"testing"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/fast"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// inProcess runs the suites of one call in the process of the test.
type inProcess struct {
	apps   []func() app.App
	worker func() (simulator, error)
	// connected is set if an abandoned run has left a real connection open. A pool such as that of
	// http.DefaultTransport would give it to the next suite, and its channels would crash the process.
	connected bool
}

func newInProcess(t *testing.T, call string, apps []func() app.App) *inProcess {
	return &inProcess{apps: apps, worker: sync.OnceValues(func() (simulator, error) {
		worker, err := buildWorker(t)
		if err != nil {
			return nil, err
		}
		return inPool(t, call, worker), nil
	})}
}

const inWorkerNote = "in the deterministic worker, which shares no variables with the test; labtest.RunSeeded starts there"

// run runs a suite. If virtual time stops, it repeats the suite in the deterministic worker. It does
// not repeat a suite that has already failed, because the failure may depend on the order of
// goroutines, and the worker could miss it.
func (p *inProcess) run(t *testing.T, s *suite.Suite, spec *sim.Spec) {
	if p.connected {
		if simulate, err := p.worker(); err == nil {
			say("%s: an earlier suite has left a real connection open, so this one runs %s", t.Name(), inWorkerNote)
			runSuite(t, s, spec, fastSimulation, simulate)
			return
		}
	}
	book := newBook(s, spec)
	err := runAlone(t.Context(), spec, p.apps, book)
	p.connected = p.connected || errors.Is(err, fast.ErrOpenConnection)
	stall, stalled := errors.AsType[*sim.BrokenError](err)
	if !stalled || !book.Run().OK() {
		report(t, book.Run(), inTest, err)
		return
	}
	say("%s: virtual time has stopped, so the suite runs again %s", t.Name(), inWorkerNote)
	simulate, errBuild := p.worker()
	if errBuild != nil {
		report(t, book.Run(), inTest, fmt.Errorf("%w\ncannot repeat the suite: %w", err, errBuild))
		return
	}
	t.Logf("the first attempt made %s\n%s", stall.Why, stall.Stacks)
	runSuite(t, s, spec, fastSimulation, simulate)
}

// running is held while a suite runs in this process.
var running sync.Mutex

// runAlone runs a spec in a synctest bubble. A timer or channel belongs to the bubble that made it, and
// any use elsewhere is a fatal error. Libraries such as hashicorp/yamux keep timers in a sync.Pool,
// so suites of parallel tests take turns, and no pooled value enters or leaves a run.
func runAlone(ctx context.Context, spec *sim.Spec, apps []func() app.App, book *record.Book) error {
	running.Lock()
	defer running.Unlock()
	emptyPools()
	defer emptyPools()
	return fast.RunWatched(ctx, spec, apps, book, func(why string) { say("%s", why) })
}

// emptyPools empties every sync.Pool. Its values survive one garbage collection, but not two.
func emptyPools() {
	runtime.GC()
	runtime.GC()
}
