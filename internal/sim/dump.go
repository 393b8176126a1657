package sim

import (
	"cmp"
	"context"
	"errors"
	"io"
	"time"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim/dump"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// DumpRequest makes a worker rerun a seed up to a moment, and write a dump of it. That moment is
// the end of the steps, unless one of At, Looping and Replay is set.
type DumpRequest struct {
	Dir   string
	Start time.Time     // of the run
	At    time.Duration // since Start
	// Looping is the peer whose endless loop is the moment. LoopAfter is the CPU time without a
	// system call that identifies the loop.
	Looping   string
	LoopAfter time.Duration
	// Replay leads from the first step to the moment.
	Replay []*ReplayRequest
}

// ErrCannotDump is returned for a simulation with another engine.
var ErrCannotDump = errors.New(`a dump needs native machines, which --fast uses on linux/amd64 for a suite with a "program" line`)

// Dump writes the state at the first failure of a run, or at the end of its steps. aborted is the
// AbortError of the run, or nil.
func (p *Pool) Dump(ctx context.Context, spec Spec, run *record.Run, aborted error, dir string) (*dump.Summary, error) {
	var first record.Step
	failures := run.Failures()
	if len(failures) > 0 {
		first = failures[0]
	}
	req := &DumpRequest{Dir: dir, At: cmp.Or(first.Moment, first.Start+first.Duration)}
	abort, _ := errors.AsType[*AbortError](aborted)
	switch {
	case abort == nil || abort.Cause != EndlessLoop || first.FailureKind != abort.Kind(run.Peers):
	case abort.hang.Program != "":
		req.At, req.Looping, req.LoopAfter = 0, abort.hang.Machine, p.LoopAfter/2
		first.Peers = []string{req.Looping}
	default: // nothing can stop a rebuilt program in its loop, so stop before the latest event
		req.At = time.Nanosecond
		for _, e := range run.Events {
			req.At = max(req.At, e.At-time.Nanosecond)
		}
	}
	return p.dump(ctx, spec, run, req, first.Peers)
}

// Dump writes the state at the open moment, with all that the user has changed there.
func (r *Replay) Dump(ctx context.Context, dir string) (*dump.Summary, error) {
	return r.pool.dump(ctx, *r.spec, r.Run, &DumpRequest{Dir: dir, Replay: r.history}, nil)
}

// remember adds a request to the history of the open moment.
func (r *Replay) remember(req *ReplayRequest) {
	switch {
	case len(req.At) == 0:
		r.history = append(r.history, req)
	case req.Line == "":
		r.history = []*ReplayRequest{{Until: req.At[0]}}
	}
}

// dump gives a request to a worker of its own. The cores of the failed peers come first.
func (p *Pool) dump(ctx context.Context, spec Spec, run *record.Run, req *DumpRequest, failed []string) (*dump.Summary, error) {
	if spec.Engine != NativeMachines {
		return nil, ErrCannotDump
	}
	if err := dump.Prepare(req.Dir, run.Peers); err != nil {
		return nil, err
	}
	spec.Processes, req.Start = true, run.Start
	w, err := p.clone().take(ctx, &spec)
	if err != nil {
		return nil, err
	}
	kill := func() { _ = w.kill() }
	defer kill()
	defer context.AfterFunc(ctx, kill)()
	scale, task := words.Scale(len(run.Peers)), &Task{Spec: &spec, Peers: run.Peers, Dump: req}
	end, hangs := p.runWatched(w, task, io.Discard, maxIdleChecks*scale, p.LoopAfter*time.Duration(scale))
	switch {
	case ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case hangs:
		return nil, errors.New(w.hangError(spec.Seed).Why)
	case end.Dumped == nil:
		return nil, errors.New(cmp.Or(end.Err, end.Stderr))
	}
	end.Dumped.Sort(failed)
	return end.Dumped, nil
}
