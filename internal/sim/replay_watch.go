package sim

import (
	"context"
	"errors"
	"slices"
	"time"
)

// Watch runs a line of a suite at each of these times of the run. It uses a separate copy of the
// run for each time, so the replay stays at its current moment. If the worker cannot copy its run,
// Watch runs the seed again instead. An answer has no steps if the line did not end within limit,
// which is virtual time.
func (r *Replay) Watch(ctx context.Context, line string, times []time.Duration, limit time.Duration) ([]Answered, error) {
	if r.reruns {
		return r.watchByReruns(ctx, line, times, limit)
	}
	req := &ReplayRequest{Line: line, Wait: limit}
	for _, t := range times {
		req.At = append(req.At, r.Run.Start.Add(t))
	}
	reply, err := r.request(req)
	if err != nil {
		return nil, err
	}
	all := make([]Answered, len(times))
	for i, text := range reply.Answers {
		if all[i], err = decodeAnswer(text); err != nil && !errors.Is(err, ErrNeedsTime) {
			return nil, err
		}
	}
	return all, nil
}

// watchByReruns is Watch with a new run for each moment, because running the line changes the rest
// of that run.
func (r *Replay) watchByReruns(ctx context.Context, line string, times []time.Duration, limit time.Duration) (all []Answered, err error) {
	other := r.forReruns()
	defer other.pool.Close()
	for _, t := range times {
		if err := other.At(t); err != nil {
			return nil, err
		}
		a, err := other.Ask(ctx, line, limit)
		if err != nil && !errors.Is(err, ErrNeedsTime) {
			return nil, err
		}
		all = append(all, a)
	}
	return all, nil
}

// forReruns returns a replay of the same run with workers of its own. The caller closes its pool.
func (r *Replay) forReruns() *Replay {
	other := *r
	other.pool = r.pool.clone()
	return &other
}

// ScanEvery is the virtual time between two calls of a Scan.
const ScanEvery = time.Millisecond

// Scan is a command that a worker of package fast calls again and again, inside a peer.
type Scan struct{ Peer, Command string }

// Scan finds out when the result of a peer's command changes. It runs the seed once more, calls the
// command every ScanEvery, and returns the times just before and after each change. A command with
// side effects disturbs that run, so the caller should get the true results at these times from
// Watch. ok is true only if all peers run in one process, and there are at most limit times.
func (r *Replay) Scan(ctx context.Context, peer, command string, limit int) (times []time.Duration, ok bool, err error) {
	if inOneProcess := r.pool.Once; !inOneProcess {
		return nil, false, nil
	}
	other := r.forReruns()
	defer other.pool.Close()
	if err := other.At(0); err != nil {
		return nil, false, err
	}
	const maxStep = 20 * time.Second // of virtual time between two checks of ctx
	for other.Now < r.End {          // each request advances other.Now
		until := min(other.Now+maxStep, r.End)
		reply, err := other.request(&ReplayRequest{Scan: &Scan{peer, command}, Until: r.Run.Start.Add(until)})
		if err := errors.Join(err, context.Cause(ctx)); err != nil {
			return nil, false, err
		}
		for _, change := range reply.Changes {
			after := min(change.Sub(r.Run.Start), r.End)
			before := max(after-ScanEvery, r.Run.Ready)
			times = append(times, before, after)
		}
		times = slices.Compact(times)
		if len(times) > limit {
			return nil, false, nil
		}
	}
	return times, true, nil
}
