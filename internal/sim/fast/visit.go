package fast

import (
	"cmp"
	"context"
	"sync"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/seeded"
	"peerlab.example/peerlab/internal/testcoord/interp"
)

// replaySession is a run that a sim.Replay controls, so that a user can inspect it at a chosen
// virtual time. Each request advances the run to a later time, and may execute a command there.
// Between requests, the run is paused. It cannot go back.
//
// handleLook runs outside of the simulation, and passes each request to serve, which runs inside.
type replaySession struct {
	hangWatch *hangDetector
	closed    <-chan struct{}         // closed when no more requests come
	looks     chan *sim.ReplayRequest // the requests, from handleLook to serve
	seen      chan *sim.ReplayResult  // their results, from serve to handleLook
	over      chan struct{}           // closed when the run has ended
	end       *sim.TaskResult         // valid when over is closed

	mu     sync.Mutex
	record []byte // guarded by mu; the encoded record of the run so far
}

// startReplay starts the run of a worker, which lasts until ctx ends.
func startReplay(ctx context.Context, w *worker) *replaySession {
	v := &replaySession{
		hangWatch: &w.hangs, closed: ctx.Done(),
		looks: make(chan *sim.ReplayRequest, 1), seen: make(chan *sim.ReplayResult, 1), over: make(chan struct{}),
	}
	w.replay = v
	go func() {
		defer close(v.over)
		v.end = w.run(ctx, v)
	}()
	return v
}

// Write appends to the record.
func (v *replaySession) Write(lines []byte) (int, error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.record = append(v.record, lines...)
	return len(lines), nil
}

// wait waits a while for the run to delete its files.
func (v *replaySession) wait() {
	select {
	case <-v.over:
	case <-time.After(10 * time.Second):
	}
}

// handleLook passes a request to the run, and waits for the answer. It also writes the record up to
// that moment.
func (v *replaySession) handleLook(l *sim.ReplayRequest, o sim.Output) *sim.TaskResult {
	defer o.Watch(v.hangWatch.checkProgress)()
	select {
	case v.looks <- l:
	case <-v.over:
	}
	select {
	case seen := <-v.seen:
		v.mu.Lock()
		defer v.mu.Unlock()
		_, _ = o.Write(v.record)
		return &sim.TaskResult{Seen: seen}
	case <-v.over:
		return &sim.TaskResult{Err: cmp.Or(v.end.Stderr, "the run has ended")}
	}
}

// next returns the next request, or nil after the last. The run is paused meanwhile.
func (v *replaySession) next() (l *sim.ReplayRequest) {
	seeded.Outside(func() {
		select {
		case l = <-v.looks:
		case <-v.closed:
		}
	})
	return l
}

// serve runs inside the simulation, and carries out the requests from handleLook. For each, it lets
// virtual time pass, starts the request's command line if it has one, and waits up to Wait for the
// answer.
func (v *replaySession) serve(ctx context.Context, s *simulation, c *interp.Coordinator) {
	visitor := sync.OnceValue(func() *sim.Visitor { return sim.NewVisitor(c) })
	scan := outputScanner{sim: s}
	var answer chan []byte // gets the answer to the latest command line, perhaps in a later request
	for l := v.next(); l != nil; l = v.next() {
		until := l.Until
		if len(l.At) > 0 {
			until = l.At[0]
		}
		seen := &sim.ReplayResult{Answers: [][]byte{nil}}
		if l.Scan != nil {
			seen.Changes = scan.run(ctx, l.Scan, until)
		}
		time.Sleep(time.Until(until))
		if l.Line != "" {
			answer = make(chan []byte, 1)
			go func(to chan<- []byte, line string) { to <- visitor().Ask(ctx, line) }(answer, l.Line)
		}
		if l.Wait > 0 {
			select {
			case seen.Answers[0] = <-answer:
			case <-time.After(l.Wait):
			}
		}
		synctest.Wait() // until the events of this moment are in the record
		seen.Now = time.Now()
		seeded.Outside(func() { v.seen <- seen })
	}
}
