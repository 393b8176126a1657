package fast

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/seeded"
	"peerlab.example/peerlab/internal/testcoord/interp"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// OrderLog is the name of a log with a checksum of the order of goroutines, which --verify compares.
const OrderLog = "_order"

// checkEvery is the interval, in virtual time, between checks whether the run was interrupted. With up to
// fewPeers, time passes so quickly that checkFewEvery is enough.
const checkEvery, checkFewEvery = 10 * time.Millisecond, 100 * time.Millisecond

// stackBytes is the initial stack of goroutines in a run with up to fewPeers. Each request starts several
// goroutines, and growing their stacks would take a tenth of the time.
const stackBytes = 16 << 10

// With more than manyPeers, evaluating one measurement of the suite can take seconds of real time,
// and so does reading all stacks. The hang detector then samples less often.
const manyPeers = 1000

// worker runs one simulation, and watches it for hangs. In a pool, it has its process to itself.
type worker struct {
	task     *sim.Task
	apps     []func() app.App
	hangs    hangDetector
	replay   *replaySession // nil unless a sim.Replay controls the run
	stepsEnd time.Time      // zero until the steps have ended
}

func newWorker(t *sim.Task, apps []func() app.App, showTime func(time.Duration)) *worker {
	checksPerSample := checksPerStackSample * words.Scale(len(t.Peers))
	if len(t.Peers) > manyPeers {
		checksPerSample *= 10
	}
	return &worker{task: t, apps: apps, hangs: hangDetector{checksPerSample: checksPerSample, show: showTime}}
}

// run runs the task, and writes its record to out.
func (w *worker) run(ctx context.Context, out io.Writer) (end *sim.TaskResult) {
	defer func() {
		if p := recover(); p != nil { // simulate panics in case of a deadlock
			end = &sim.TaskResult{Failed: true, Stderr: fmt.Sprintf("fatal error: %v\n\n%s", p, command.AllStacks())}
		}
	}()
	sim.NumberGobTypes()
	defer tuneRuntime(ctx, w.task)()
	if len(w.task.Peers) > fewPeers && w.replay == nil {
		batch := &sim.Batch{Out: out}
		defer sleep.Repeat(ctx, flushEvery, func(context.Context) { batch.Flush() })()
		out = batch
	}
	s := newSimulation(w.task.Spec, w.apps)
	s.tracesAlways = true // even if nobody asks for events
	// Each message updates the time that the hang detector sees. The heartbeat is too coarse: a
	// thousand peers that join at once compute for a minute in one virtual millisecond.
	s.sent = w.hangs.noteTime
	err := sim.WriteRun(recordWriter{out, s}, func(follow func(record.Change)) (map[string]string, error) {
		s.follow = func(c record.Change) {
			w.hangs.changes.Add(1)
			if w.sends(c) {
				// Use the coordinator's random numbers, so that the choice of output cannot affect
				// those of a peer.
				s.coordinatorGroup.Do(func() { follow(c) })
			}
		}
		return w.simulate(ctx, s)
	})
	if err != nil {
		return &sim.TaskResult{Failed: true, Stderr: err.Error()}
	}
	return &sim.TaskResult{Seen: &sim.ReplayResult{End: w.stepsEnd}}
}

// sends reports whether an update of the record must go to the pool. Events other than faults go
// there only on request, because the worker evaluates the suite's checks from its own record.
func (w *worker) sends(c record.Change) bool {
	spec := w.task.Spec
	return spec.ShowsEvents || spec.ReadsEvents || c.Event == nil || c.Event.GetFault() != nil
}

// checksum returns the checksum of a run that has failed or is replayed, or else "". The pool cannot
// compute it, because it does not get all events.
func (s *simulation) checksum(run *record.Run) string {
	if run.OK() && !s.spec.Keep {
		return ""
	}
	return run.Checksum(strings.NewReplacer(s.root, "", s.rootID, "").Replace)
}

// simulate runs a simulation in virtual time. It panics in case of a deadlock. Goroutines that
// applications have left behind end with the process.
func (w *worker) simulate(outer context.Context, s *simulation) (logs map[string]string, err error) {
	run := func() {
		if !seeded.Built { // the deterministic runtime starts at that date by itself
			time.Sleep(time.Until(s.spec.Date))
		}
		w.hangs.begin()
		s.printedLogs = phrase.Each(w.apps, func(newApp func() app.App) string { return newApp().Name() })
		ctx, cancel := context.WithCancel(context.Background())
		defer cancel()
		go w.heartbeat(ctx, outer, cancel)
		s.stepsEnded = func() { w.stepsEnd = time.Now() }
		if w.replay != nil {
			s.joined = func(c *interp.Coordinator) { go w.replay.serve(ctx, s, c) }
			s.stepsEnded = func() { <-ctx.Done() } // the peers stay up until the replay ends
		}
		logs, err = s.run(ctx)
	}
	if !seeded.Built {
		if leakReport := runInBubble(new(testing.T), run); leakReport != "" {
			s.follow(record.Change{Warning: &record.Warning{Kind: record.Tolerated, Topic: "goroutines", Text: leakReport}})
		}
		return logs, err
	}
	order := seeded.Run(s.coordinatorGroup, run)
	if logs != nil {
		logs[OrderLog] = fmt.Sprintf("%d turns, checksum %x", order.Turns, order.Sum)
	}
	if order.Disturbed {
		const text = "this run is not deterministic: a peer has used a real socket, " +
			"or has waited for a subprocess or a system call; " +
			`use the sockets of app.Peer, or add the header line "needs machines"`
		s.follow(record.Change{Warning: &record.Warning{Kind: record.Tolerated, Topic: record.NotDeterministic, Text: text}})
	}
	return logs, err
}

// heartbeat reports the virtual time to the hang detector until ctx ends, and calls cancel after
// outer has ended. It must poll, because outer is from outside of the synctest bubble.
func (w *worker) heartbeat(ctx, outer context.Context, cancel func()) {
	few, every := len(w.task.Peers) <= fewPeers, checkEvery
	if few {
		every = checkFewEvery
	}
	for sleep.For(ctx, every) == nil {
		w.hangs.noteTime()
		if few {
			seeded.StartStacksAt(stackBytes) // each garbage collection resets the size
		}
		if outer.Err() != nil {
			cancel()
		}
	}
}

// recordWriter writes the encoded record of a simulation to out, without affecting the
// deterministic run.
type recordWriter struct {
	out io.Writer
	sim *simulation
}

// Write replaces the random name of the peers' directory by zeros. Errors and logs often contain
// it, and runs with the same seed must have the same record. The record is partly binary, so the
// replacement must have the same length.
func (w recordWriter) Write(lines []byte) (n int, err error) {
	if name := []byte(w.sim.rootID); len(name) > 0 && bytes.Contains(lines, name) {
		lines = bytes.ReplaceAll(lines, name, bytes.Repeat([]byte("0"), len(name)))
	}
	seeded.Outside(func() { n, err = w.out.Write(lines) })
	return n, err
}
