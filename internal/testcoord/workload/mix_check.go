package workload

import (
	"context"
	"slices"
	"sync"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/record"
)

// check runs after the load of the workload Mix. It checks the cases before it plays new ones,
// because a write could make the service catch up. At the end of the recovery time it checks all
// cases again, because a late retry inside the service can still break one.
func (r *mixRun) check(ctx context.Context) record.Verdict {
	if r.failedBeforeFaults() {
		return r.serverErrorVerdict()
	}
	defer sleep.PauseTimeout(ctx)()
	defer r.lab.Calm(ctx)()
	r.probing = true
	passed := record.CheckPassed.Verdict("%s", r.describeLoad(r.cases))
	r.awaitRepairs(ctx)
	calm := r.lab.Now()
	failed := r.checkCases(ctx)
	if failed == nil || r.hasGap(failed.line) { // new cases show whether that line can work at all
		r.requireSeries(ctx, "cases", func(peer string, _ int) *operation { return r.playInOrder(ctx, peer) })
	}
	if failed == nil && r.recoveryFailure == nil && len(r.Checks) > 0 {
		if r.Simulated || r.fixedRecovery {
			r.awaitEndOfRecovery(ctx, calm)
		}
		failed = r.checkCases(ctx)
	}
	switch {
	case r.failedBeforeFaults():
		return r.serverErrorVerdict()
	case failed != nil && (failed.answered() || r.recoveryFailure == nil):
		return r.failedCheckVerdict(failed)
	case r.recoveryFailure != nil:
		return r.unservedVerdict()
	case len(r.runningPeers()) == 0:
		return record.Undecided.Verdict("no peer is running at the end, so nothing was checked")
	}
	return r.requireCoverage(r.checkOpenRequests(ctx, passed))
}

func (r *mixRun) runningPeers() []string {
	run := r.lab.Record()
	return slices.DeleteFunc(slices.Clone(r.Peers), func(peer string) bool { return !running(run, peer) })
}

// checkCases runs all checks at each running peer. It returns one that has failed, or nil. A peer
// may stay silent only if it need not answer, and another peer has passed all checks.
func (r *mixRun) checkCases(ctx context.Context) *mixRequest {
	peers := r.runningPeers()
	ends := make([]*mixRequest, len(peers))
	var all sync.WaitGroup
	for i, peer := range peers {
		all.Go(func() { ends[i] = r.checkAt(ctx, peer) })
	}
	all.Wait()
	ends = slices.DeleteFunc(ends, func(q *mixRequest) bool { return q == nil })
	if r.Serving == "any" && slices.ContainsFunc(ends, r.holds) { // a follower may reject requests
		ends = slices.DeleteFunc(ends, func(q *mixRequest) bool { return q.Rejected && !r.findsNothing(q) })
	}
	asked := phrase.Each(ends, func(q *mixRequest) *operation { return q.operation })
	if i := slices.IndexFunc(ends, func(q *mixRequest) bool { return q.answered() && !r.holds(q) }); i >= 0 {
		return ends[i]
	}
	if owed := r.unexcusedSilences(asked); len(owed) > 0 {
		return ends[slices.Index(asked, owed[0])]
	}
	if nobodyAnswered(asked) {
		return ends[0]
	}
	r.noteExcused(asked)
	return nil
}

// checkAt returns the first check that keeps failing at a peer, or else the last one. It returns
// nil if there is nothing to check.
func (r *mixRun) checkAt(ctx context.Context, peer string) (last *mixRequest) {
	began := r.lab.Now()
	cases := slices.DeleteFunc(slices.Clone(r.cases), func(c *mixCase) bool { return !c.assigned })
	for i, c := range cases {
		for _, l := range r.Checks {
			last = r.retryCheck(ctx, r.send(ctx, c, l, peer), began)
			if !r.holds(last) {
				r.tryOtherCases(ctx, last, cases[i+1:])
				return last
			}
		}
	}
	return last
}

// holds reports whether a check has passed. If no request of a case has succeeded, its object need
// not exist.
func (r *mixRun) holds(q *mixRequest) bool {
	return q.Passed() && q.wrong == nil || !q.of.anyPassed() && r.findsNothing(q)
}

// retryCheck repeats a check until it holds, or until the recovery time is over. For a wrong answer,
// that time counts from since. For an error it counts from now, because the earlier checks may
// have used it up, and a pool finds a dead connection only when it uses it.
func (r *mixRun) retryCheck(ctx context.Context, q *mixRequest, since time.Duration) *mixRequest {
	if r.holds(q) {
		return q
	}
	if !q.answered() {
		since = q.Start
	}
	q.missingSince = q.returnedAt
	r.retryWithPauses(ctx, since, seriesPause, func() (done bool) {
		// An error must not hide an earlier wrong answer.
		if again := r.send(ctx, q.of, q.line, q.Peer); again.answered() || !q.answered() {
			again.missingSince = again.returnedAt
			if r.findsNothing(q) {
				again.missingSince = q.missingSince
			}
			q = again
		}
		return r.holds(q)
	})
	return q
}

// tryOtherCases sends a failed check for other cases, until an answer shows that it has no typo.
func (r *mixRun) tryOtherCases(ctx context.Context, q *mixRequest, cases []*mixCase) {
	for _, c := range cases {
		if !q.answered() || !r.hasGap(q.line) {
			return
		}
		q = r.send(ctx, c, q.line, q.Peer)
	}
}
