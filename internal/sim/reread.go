package sim

import (
	"context"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// snapshotPrefix begins a line that asks a Visitor for the readings of a subject. Nobody can type it.
const snapshotPrefix = "\x00"

// rereadTimeout limits the real time for which Reread delays a failure.
const rereadTimeout = 10 * time.Second

// Reread samples the peers' states during the faults before a failed step, and adds them to its
// explanation. It does so in replays, because a query would change the rest of the run. It returns
// the readings for record.Run.AddReadings. If the replays take too long or do not reproduce the
// failure, it changes nothing.
func (p *Pool) Reread(ctx context.Context, spec Spec, run *record.Run, failed *record.Step) (more []record.Reading) {
	if !run.Settings.Deterministic || run.UnreadMoments(*failed) == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, rereadTimeout)
	defer cancel()
	own := p.clone()
	defer own.Close()
	spec.ReadsEvents, spec.ShutdownTimeout = true, time.Millisecond
	r, err := own.Replay(ctx, &spec, record.New(record.Run{Peers: run.Peers}))
	same := func(s record.Step) bool { return s.Moment == failed.Moment && s.Err == failed.Err }
	if err != nil || r.Run.Missed > 0 || !slices.ContainsFunc(r.Run.Steps, same) ||
		slices.ContainsFunc(r.Run.Warnings, func(g record.Warning) bool { return g.Topic == record.NotDeterministic }) {
		return nil
	}
	subject, asked, moments := failed.Evidence.Subject, phrase.In(failed.Evidence.Asked), r.Run.UnreadMoments(*failed)
	if moments == nil { // a rule in the background has read them
		return nil
	}
	if w := r.worker; w != nil { // it reads all moments in one request, which ignores ctx
		defer context.AfterFunc(ctx, func() { _ = w.kill() })()
	}
	answers, err := r.Watch(ctx, snapshotPrefix+subject, moments, time.Second)
	if err != nil {
		return nil
	}
	for i, a := range answers {
		for _, one := range a.Readings {
			if one.Subject == subject && asked(one.Peer) {
				one.At = moments[i]
				more = append(more, one)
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
