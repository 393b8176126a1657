package sim

import (
	"context"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// snapshotPrefix marks a question to a replay that is no line of a suite. The text after it names a
// subject, and the answer has a reading of that subject (a sample of its value) from the peers. No
// user can type this prefix.
const snapshotPrefix = "\x00"

// rereadTimeout limits the real time for which Reread delays a failure.
const rereadTimeout = 10 * time.Second

// Reread improves the explanation of a failed step with samples of the peers' states during the
// faults before it. Taking such samples in the run itself would have changed the run, so Reread
// runs the seed again and queries copies of it. It updates failed, and returns the new samples,
// which the caller can add to run. If that takes too long or does not reproduce the failure, it
// changes nothing.
func (p *Pool) Reread(ctx context.Context, spec Spec, run *record.Run, failed *record.Step) (more []record.Reading) {
	if !run.Settings.Deterministic || run.UnreadMoments(*failed) == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, rereadTimeout)
	defer cancel()
	replayPool := p.clone()
	defer replayPool.Close()
	spec.ReadsEvents, spec.ShutdownTimeout = true, time.Millisecond
	r, err := replayPool.Replay(ctx, &spec, record.New(record.Run{Peers: run.Peers}))
	if err != nil {
		return nil
	}
	sameFailure := func(s record.Step) bool { return s.Moment == failed.Moment && s.Err == failed.Err }
	notDeterministic := func(w record.Warning) bool { return w.Topic == record.NotDeterministic }
	// Give up unless the replay is complete, fails in the same way, and is deterministic.
	if r.Run.Missed > 0 || !slices.ContainsFunc(r.Run.Steps, sameFailure) || slices.ContainsFunc(r.Run.Warnings, notDeterministic) {
		return nil
	}
	subject, wasAsked := failed.Evidence.Subject, phrase.In(failed.Evidence.Asked)
	moments := r.Run.UnreadMoments(*failed) // the times at which samples are missing
	// In the replay, a background rule may already have taken all the samples.
	if moments == nil {
		return nil
	}
	// The worker reads all moments in one request, which ignores ctx, so kill it at the timeout.
	if w := r.worker; w != nil {
		cancelKill := context.AfterFunc(ctx, func() { _ = w.kill() })
		defer cancelKill()
	}
	answers, err := r.Watch(ctx, snapshotPrefix+subject, moments, time.Second)
	if err != nil {
		return nil
	}
	for i, a := range answers {
		for _, reading := range a.Readings {
			if reading.Subject == subject && wasAsked(reading.Peer) {
				reading.At = moments[i]
				more = append(more, reading)
			}
		}
	}
	r.Run.AddReadings(*failed, more)
	failed.Timeline = r.Run.Timeline(failed.Explanation).Lines()
	if failed.LastChange != nil {
		failed.LastChange = r.Run.LastChange(failed.Moment, failed.AboutMembers)
	}
	return more
}
