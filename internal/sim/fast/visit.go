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
// handleRequest runs outside of the simulation, and passes each request to serve, which runs
// inside.
type replaySession struct {
	hangs    *hangDetector
	closed   <-chan struct{}         // closed when no more requests come
	requests chan *sim.ReplayRequest // the requests, from handleRequest to serve
	results  chan *sim.ReplayResult  // their results, from serve to handleRequest
	over     chan struct{}           // closed when the run has ended
	end      *sim.TaskResult         // valid when over is closed

	mu     sync.Mutex
	record []byte // guarded by mu; the encoded record of the run so far
}

// startReplay starts the run of a worker, which lasts until ctx ends.
func startReplay(ctx context.Context, w *worker) *replaySession {
	r := &replaySession{
		hangs: &w.hangs, closed: ctx.Done(),
		requests: make(chan *sim.ReplayRequest, 1), results: make(chan *sim.ReplayResult, 1), over: make(chan struct{}),
	}
	w.replay = r
	go func() {
		defer close(r.over)
		r.end = w.run(ctx, r)
	}()
	return r
}

// Write appends to the record.
func (r *replaySession) Write(lines []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.record = append(r.record, lines...)
	return len(lines), nil
}

// wait gives the run some time to end, so that it can delete the directories of its peers.
func (r *replaySession) wait() {
	select {
	case <-r.over:
	case <-time.After(10 * time.Second):
	}
}

// handleRequest passes a request to the run, and waits for the answer. Meanwhile, it watches the
// run for hangs. It also writes the record up to that moment.
func (r *replaySession) handleRequest(req *sim.ReplayRequest, o sim.Output) *sim.TaskResult {
	defer o.Watch(r.hangs.checkProgress)()
	select {
	case r.requests <- req:
	case <-r.over:
	}
	select {
	case result := <-r.results:
		r.mu.Lock()
		defer r.mu.Unlock()
		_, _ = o.Write(r.record)
		return &sim.TaskResult{Seen: result}
	case <-r.over:
		return &sim.TaskResult{Err: cmp.Or(r.end.Stderr, "the run has ended")}
	}
}

// next returns the next request, or nil after the last. The run is paused meanwhile.
func (r *replaySession) next() (req *sim.ReplayRequest) {
	seeded.Outside(func() {
		select {
		case req = <-r.requests:
		case <-r.closed:
		}
	})
	return req
}

// serve runs inside the simulation, and carries out the requests from handleRequest. For each, it
// lets virtual time pass, starts the request's command line if it has one, and waits up to Wait for
// the answer.
func (r *replaySession) serve(ctx context.Context, s *simulation, c *interp.Coordinator) {
	visitor := sync.OnceValue(func() *sim.Visitor { return sim.NewVisitor(c) })
	scan := outputScanner{sim: s}
	var answer chan []byte // gets the answer to the latest command line, perhaps in a later request
	for req := r.next(); req != nil; req = r.next() {
		until := req.Until
		if len(req.At) > 0 {
			until = req.At[0] // this session cannot copy its run, so it visits only one time
		}
		result := &sim.ReplayResult{Answers: [][]byte{nil}}
		if req.Scan != nil {
			result.Changes = scan.run(ctx, req.Scan, until)
		}
		time.Sleep(time.Until(until))
		if req.Line != "" {
			answer = make(chan []byte, 1)
			go func(to chan<- []byte, line string) { to <- visitor().Ask(ctx, line) }(answer, req.Line)
		}
		if req.Wait > 0 {
			select {
			case result.Answers[0] = <-answer:
			case <-time.After(req.Wait):
			}
		}
		synctest.Wait() // until the events of this moment are in the record
		result.Now = time.Now()
		seeded.Outside(func() { r.results <- result })
	}
}
