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

// This file implements Run, which runs the peers in the test's own process, in a testing/synctest
// bubble. Virtual time stops there if a goroutine blocks on something outside the bubble. The
// fallback is the deterministic worker: a separate process with a patched Go runtime, which is slow
// to build.

// inTest is the engine for runs in the process of the test.
const inTest = sim.OneProcessUnseeded

// inTestAbilities says what suites can do in the process of the test, and explains what they
// cannot.
func inTestAbilities() suite.Runner {
	r := inTest.Abilities()
	r.Why[suite.CanRoute] = "because go test simulates routers only with -labseed"
	r.Why[suite.CanCutPower] = "because go test simulates power loss only with -labseed"
	r.Why[suite.CanIsolate] = "because go test simulates machines only with -labseed"
	return r
}

const inWorkerNote = "in the deterministic worker, which shares no variables with the test; labtest.RunSeeded starts there"

// runInTest runs a suite in this process. If virtual time stops, it repeats the suite in the
// deterministic worker. It does not repeat a suite that has already failed, because the failure may
// depend on the order of goroutines, and the worker could miss it.
func (c *testCall) runInTest(t *testing.T, s simulation) {
	if c.leakedConnection {
		if seeded := c.load(t, s.suite.File, sim.OneProcess, nil); seeded.open(t) == nil {
			printProgress("%s: an earlier suite has left a real connection open, so this one runs %s", t.Name(), inWorkerNote)
			runSuite(t, seeded)
			return
		}
	}
	book := s.newBook(s.spec.Seed)
	err := runAlone(t.Context(), s.spec, c.apps, book)
	c.leakedConnection = c.leakedConnection || errors.Is(err, fast.ErrOpenConnection)
	stall, stalled := errors.AsType[*sim.AbortError](err)
	if !stalled || !book.Run().OK() {
		report(t, book.Run(), inTest, err)
		return
	}
	printProgress("%s: virtual time has stopped, so the suite runs again %s", t.Name(), inWorkerNote)
	seeded := c.load(t, s.suite.File, sim.OneProcess, nil)
	if errBuild := seeded.open(t); errBuild != nil {
		report(t, book.Run(), inTest, fmt.Errorf("%w\ncannot repeat the suite: %w", err, errBuild))
		return
	}
	t.Logf("the first attempt made %s\n%s", stall.Why, stall.Stacks)
	runSuite(t, seeded)
}

// inProcessMu is held while a suite runs in this process.
var inProcessMu sync.Mutex

// runAlone runs a spec in a synctest bubble. A timer or channel belongs to the bubble that made it, and
// any use elsewhere is a fatal error. Libraries such as hashicorp/yamux keep timers in a sync.Pool,
// so suites of parallel tests take turns, and no pooled value enters or leaves a run.
func runAlone(ctx context.Context, spec *sim.Spec, apps []func() app.App, book *record.Book) error {
	inProcessMu.Lock()
	defer inProcessMu.Unlock()
	emptyPools()
	defer emptyPools()
	return fast.RunWatched(ctx, spec, apps, book, func(why string) { printProgress("%s", why) })
}

// emptyPools empties every sync.Pool. Its values survive one garbage collection, but not two.
func emptyPools() {
	runtime.GC()
	runtime.GC()
}
