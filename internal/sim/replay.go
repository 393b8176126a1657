package sim

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// This file lets a user travel in time through a finished simulation. The worker, which is the
// child process that ran it, keeps copies of the run. To open a moment means to get a copy that is
// paused at that virtual time. The user can then run lines of a suite there, or let the time go on.

// ReplayRequest is a Task for a worker that has kept a run. The worker has a copy of the run that
// is paused at one time, called the open moment. It stays from one request to the next.
type ReplayRequest struct {
	// At lists moments of the run. Without a Line, the worker opens At[0]. With a Line, it runs the
	// line at each of the moments, and the open moment stays as it is.
	At []time.Time
	// Until lets the open moment run forward to this time.
	Until time.Time
	// Line is a line of a suite to run, such as "alice member list".
	Line string
	// Wait limits the virtual time that the line may take. With an empty Line, it gives more time
	// to the previous line.
	Wait time.Duration
	// Scan is a command to call repeatedly while the time advances to Until.
	Scan *Scan
}

// ReplayResult is the result of a ReplayRequest.
type ReplayResult struct {
	Now, End time.Time // End is when the steps of the run ended; zero if they did not
	Answers  [][]byte  // an Answered for each run of the line, as JSON, or nil if it has not ended
	// Changes are the times at which the Scan's command returned a new result.
	Changes []time.Time
	// HasCopies is set after a run with Spec.Keep, if the worker has kept copies of it.
	HasCopies bool
}

// Replay is a complete run that can be opened at any moment. All times count from the start of the run.
type Replay struct {
	// Run is the record of the run, and End the last moment in which its peers live.
	Run *record.Run
	End time.Duration
	// Now is the moment that is open. What the user does there changes how that copy continues, but
	// not the field Run.
	Now time.Duration

	// reruns is set if a worker cannot go back, so that the seed runs again for each moment. That is so
	// with Pool.Once, and if the start of the run could not be copied.
	reruns bool

	pool   *Pool
	spec   *Spec
	worker *workerProcess
	// head is the record as it was before the run began. Each new record starts from it.
	head record.Run
	here *record.Run // the record until Now
	// history has the requests that lead from the first step to Now.
	history []*ReplayRequest
}

// Replay runs a spec, and keeps the run until the pool is closed. The pool must be new, and must
// not be used for anything else. book must be new, too.
func (p *Pool) Replay(ctx context.Context, spec *Spec, book *record.Book) (*Replay, error) {
	r := &Replay{pool: p, spec: spec, head: *book.Run()}
	// Give each program its own process. Otherwise it could run inside the worker, where the pool
	// explains a crash or an endless loop by running the seed again. That would not repeat what the
	// user has done at a moment.
	spec.Keep, spec.Processes = true, true
	_, end, err := p.run(ctx, spec, book)
	if err != nil {
		return nil, err
	}
	r.Run = book.Run()
	reply := end.Seen
	r.reruns = !reply.HasCopies
	if !r.reruns {
		if r.worker, err = p.take(ctx, spec); err != nil { // the only worker, which has kept the run
			return nil, err
		}
		p.put(r.worker) // so that Close ends it
		if _, err := r.request(&ReplayRequest{At: []time.Time{r.Run.Start}}); err != nil {
			return nil, err
		}
	}
	r.End = r.Run.Duration
	if !reply.End.IsZero() {
		r.End = reply.End.Sub(r.Run.Start)
	}
	return r, nil
}

// task returns the task for a ReplayRequest. If the worker cannot go to its moment, task lets it
// run the seed again.
func (r *Replay) task(req *ReplayRequest) (*Task, error) {
	if !r.reruns || len(req.At) == 0 {
		return &Task{Look: req}, nil
	}
	if r.pool.Once {
		r.pool.Close() // ends the used worker; take then starts a new one
	}
	w, err := r.pool.take(context.Background(), r.spec)
	if err != nil {
		return nil, err
	}
	r.worker = w
	r.pool.put(w) // so that Close ends it
	return &Task{Spec: r.spec, Peers: r.Run.Peers, Look: req}, nil
}

// request sends a ReplayRequest to the worker. The error is an AbortError if a peer is in an endless loop.
// After that, the Replay cannot be used.
func (r *Replay) request(req *ReplayRequest) (*ReplayResult, error) {
	task, err := r.task(req)
	if err != nil {
		return nil, err
	}
	var output bytes.Buffer // the encoded record
	idleLimit, cpuLimit := maxReplayIdleChecks, r.pool.cpuLimit(r.spec)
	if r.reruns || r.spec.Unmodified != nil { // the request runs a large part of the seed again
		scale := words.Scale(len(r.Run.Peers))
		idleLimit, cpuLimit = maxIdleChecks*scale, cpuLimit*time.Duration(scale)
	}
	end, hangs := r.pool.runWatched(r.worker, task, &output, idleLimit, cpuLimit)
	if hangs {
		return nil, r.worker.hangError(r.spec.Seed)
	}
	if end.Failed || end.Err != "" {
		return nil, errors.New(cmp.Or(end.Err, end.Stderr))
	}
	r.remember(req)
	if output.Len() > 0 {
		book := record.New(r.head)
		if _, err := NewReceiver(r.spec.Seed, book).Write(output.Bytes()); err != nil {
			return nil, err
		}
		r.here, r.Now = book.Run(), end.Seen.Now.Sub(r.Run.Start)
	}
	return end.Seen, nil
}

// At opens a moment of the run, and lets the time stand still there. Moments before the first step
// (Run.Ready) are replaced by the first step.
func (r *Replay) At(t time.Duration) error {
	if t > r.End+time.Millisecond { // users see the end only in rounded form
		return fmt.Errorf("the run ends at %s", r.End.Round(time.Millisecond))
	}
	if r.reruns {
		t = max(t, r.Run.Ready)
	}
	_, err := r.request(&ReplayRequest{At: []time.Time{r.Run.Start.Add(min(t, r.End))}})
	return err
}

// Go lets the time go on. After the steps, the peers stay up.
func (r *Replay) Go(until time.Duration) error {
	_, err := r.request(&ReplayRequest{Until: r.Run.Start.Add(until)})
	return err
}

// Record returns the record of the run until Now.
func (r *Replay) Record() *record.Run {
	run := *r.here
	run.Lives = slices.Clone(run.Lives)
	return &run
}

// ErrNeedsTime is returned for a line that does not end within its time limit.
var ErrNeedsTime = errors.New("the command needs more virtual time")

// Ask runs a line of a suite, such as "alice member list". limit is how far the time may go on.
func (r *Replay) Ask(ctx context.Context, line string, limit time.Duration) (a Answered, err error) {
	const maxStep = time.Second // of virtual time between two checks of ctx
	deadline := r.Now + limit
	for {
		reply, err := r.request(&ReplayRequest{Line: line, Wait: min(limit, maxStep)})
		switch {
		case err != nil:
			return a, err
		case ctx.Err() != nil:
			return a, context.Cause(ctx)
		case reply.Answers[0] != nil:
			return decodeAnswer(reply.Answers[0])
		case r.Now >= deadline:
			return a, ErrNeedsTime
		}
		line = "" // a request without a line gives more time to the previous one
	}
}

func decodeAnswer(text []byte) (a Answered, err error) {
	if len(text) == 0 {
		return a, ErrNeedsTime
	}
	if err = json.Unmarshal(text, &a); err == nil && a.Err != "" {
		err = errors.New(a.Err)
	}
	return a, err
}
