package workload

import (
	"context"
	"fmt"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/record"
)

// Faults make timeouts normal, so a timeout alone does not show a handler that waits for ever. A
// request for which Job.StaysOpen is true therefore keeps its connection after its timeout. For the
// checkers, it has still timed out. But the server must answer or close it in the end.

// openRequestLimit is how long a request may stay open after the faults. TCP waits at most that
// long between two retransmissions.
const openRequestLimit = 2 * time.Minute

// Under chaos, one in leavingOneIn requests of the load still closes its connection at its timeout,
// because a caller that leaves triggers bugs too.
const leavingOneIn = 4

// openRequest is a request that was still open at its timeout.
type openRequest struct {
	*operation
	ended <-chan struct{}
}

// try runs the command of o until it ends or times out. malformed is as in Lab.Try.
func (r *sender) try(ctx context.Context, o *operation, line string) (result record.Operation, malformed bool) {
	timeout := fmt.Errorf("not done within %s", r.Within)
	limited, stop := context.WithTimeoutCause(ctx, r.Within, timeout)
	defer stop()
	if r.StaysOpen == nil || o.callerLeaves || !r.StaysOpen(o.Peer, line) {
		return r.lab.Try(limited, o.Peer, line)
	}
	var late struct {
		result    record.Operation
		malformed bool
	}
	peer, start, ended := o.Peer, r.lab.Now(), make(chan struct{})
	r.requests.Go(func() {
		defer close(ended)
		late.result, late.malformed = r.lab.Try(ctx, peer, line)
	})
	select {
	case <-ended:
		return late.result, late.malformed
	case <-limited.Done():
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.open = append(r.open, openRequest{o, ended})
	return record.Operation{Peer: peer, Line: line, Start: start, End: r.lab.Now(), Err: timeout.Error(), TimedOut: true}, false
}

// checkOpenRequests waits for the open requests. It replaces a pass with a failure if one of them
// does not end in time, and no fault excuses that.
func (r *sender) checkOpenRequests(ctx context.Context, found record.Verdict) record.Verdict {
	if found.Result != record.CheckPassed || r.strictWarnings != nil || len(r.open) == 0 {
		return found
	}
	defer sleep.PauseTimeout(ctx)()
	defer r.lab.Calm(ctx)()
	for ctx.Err() == nil {
		r.awaitRepairs(ctx)
		owed, excused, excuse := r.stillOpen()
		if len(owed) == 0 {
			if excused > 0 {
				remark := fmt.Sprintf("%s still open (excused by %q)", phrase.Counted(excused, "request"), excuse)
				r.remarks = append(r.remarks, remark)
			}
			return found
		}
		left := max(owed[0].Start, lastChange(r.faults())) + openRequestLimit - r.lab.Now()
		if left <= 0 {
			return openRequestVerdict(owed)
		}
		select {
		case <-owed[0].ended:
		case <-time.After(left):
		case <-ctx.Done():
		}
	}
	return found // the caller reports the end of ctx
}

// stillOpen returns the open requests that no fault excuses, oldest first. It also counts the others,
// and returns the fault that excuses one of them.
func (r *sender) stillOpen() (owed []openRequest, excused int, excuse string) {
	faults := r.faults()
	explain := r.explainer(faults.Active().WithoutDeaths())
	for _, o := range r.open {
		select {
		case <-o.ended:
			continue
		default:
		}
		f, ok := explain(o.Peer)
		if i := slices.IndexFunc(faults, o.mayBeStrandedBy); i >= 0 {
			f, ok = faults[i], true
		}
		if ok {
			excused, excuse = excused+1, describeExcuse(f)
		} else {
			owed = append(owed, o)
		}
	}
	return owed, excused, excuse
}

// mayBeStrandedBy reports whether f may have left the request with a half-open connection. TCP
// notices that only after 15 minutes, or never if it has nothing to send.
func (o openRequest) mayBeStrandedBy(f fault) bool {
	switch f.Kind {
	case event.Move: // nothing answers at the old address, so a pool may still have such connections
		return f.At[0].Peer != o.Peer
	case event.Router:
		return true
	}
	// Once the machine is back, it resets each old connection that sends something.
	return f.IsSilentKill() && (!f.Over || f.To >= o.Start)
}

func describeExcuse(f fault) string {
	if f.IsSilentKill() {
		return f.Text + " silently"
	}
	return f.Text
}

// openRequestVerdict returns the failure for requests that are still open.
func openRequestVerdict(owed []openRequest) record.Verdict {
	const most = 5
	shown := phrase.Each(owed[:min(len(owed), most)], func(o openRequest) *operation { return o.operation })
	v := failedVerdict(neverEnds, "", phrase.Each(shown, (*operation).String),
		"%s neither answered nor closed, after %s without faults", phrase.Counted(len(owed), "request"), phrase.Duration(openRequestLimit))
	v.Evidence = evidence(shown[0])
	return v
}
