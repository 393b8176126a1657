package fast

import (
	"context"
	"errors"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
)

// ErrOpenConnection is joined to the error for a hang in which the run waits for a real connection.
var ErrOpenConnection = errors.New("the run has left a real connection open")

// RunWatched simulates a run in this process, without a worker, and adds its results to book. It
// watches for hangs meanwhile. After a deadlock, it returns a sim.AbortError, and the run's
// goroutines stay blocked. For any other hang, it calls slow once with the explanation, and keeps
// waiting.
func RunWatched(ctx context.Context, spec *sim.Spec, apps []func() app.App, book *record.Book, slow func(why string)) error {
	w := newWorker(&sim.Task{Spec: spec, Peers: book.Run().Peers}, apps, func(time.Duration) {})
	w.hangs.endsSocketWaits = true
	var stalled error
	w.hangs.onDeadlock = func(why string) { stalled = sim.NoProgress(spec.Seed, sim.Hang{Why: why}) }
	s, add := newSimulation(spec, apps), sim.AddTo(book)
	s.sent = w.hangs.noteTime
	s.follow = func(c record.Change) {
		w.hangs.changes.Add(1)
		add(c)
	}
	result := make(chan error, 1)
	go func() {
		// After a data race, synctest.Test ends this goroutine, and this error is the result.
		err := errors.New("data race")
		defer func() { result <- err }()
		_, err = w.simulate(ctx, s)
	}()
	for told := false; stalled == nil; {
		select {
		case err := <-result:
			return err
		case <-time.After(sim.WatchInterval):
		}
		w.hangs.checkProgress()
		if w.hangs.why != "" && !told {
			slow(w.hangs.why)
			told = true
		}
	}
	if !w.hangs.looksDeadlocked { // no deadlock, so a read from a real socket has ended the run
		stalled = errors.Join(stalled, ErrOpenConnection)
	}
	return errors.Join(stalled, s.removeFiles())
}
