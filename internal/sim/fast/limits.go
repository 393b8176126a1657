package fast

import (
	"sync/atomic"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim/seeded"
)

// faultLimits notes the faults of a run that this package can inject only in part, so that the user
// learns what was not tested. Simulated machines have none of these limits.
type faultLimits struct{ killedWithFiles, skewed, froze atomic.Bool }

// report passes a notice for each such fault to follow, which adds it to the record of the run. A
// killed peer always keeps its unsynced files. Clock skew and freezes are incomplete only without
// the deterministic runtime.
func (l *faultLimits) report(follow func(record.Change)) {
	if l.killedWithFiles.Load() {
		follow(record.Change{KeptUnsynced: true})
	}
	if seeded.Built {
		return
	}
	unapplied := func(topic, text string) {
		const advice = "; that needs the deterministic worker (in go test, call labtest.RunSeeded)"
		follow(record.Change{Warning: &record.Warning{Kind: record.Unapplied, Topic: topic, Text: text + advice}})
	}
	if l.skewed.Load() {
		unapplied("clock", "a clock fault changed Peer.Clock, but not time.Now")
	}
	if l.froze.Load() {
		unapplied("freeze", "a freeze stopped a peer's network, but not its timers")
	}
}
