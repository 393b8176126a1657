package rule

import (
	"context"
	"time"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
)

// snapshotTimeout is how long Snapshot waits. A later answer would no longer show the state at the
// time of the snapshot.
const snapshotTimeout = 100 * time.Millisecond

// Snapshot asks each peer once for its state, and returns the answers without timestamps. It leaves
// out running peers that do not answer in time.
func (ev *Evaluator) Snapshot(ctx context.Context, names []string, probes Probes) (out []record.Reading) {
	for _, got := range ev.SampleAll(ctx, snapshotTimeout, names, probes) {
		if got.Presence != expect.Silent {
			out = append(out, readingOf(probes[got.Peer].Subject, got, 0))
		}
	}
	return out
}
