package workload

import (
	"context"
	"maps"
	"slices"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/invariant"
)

// Overwriting a key hides the loss of its earlier value. So in a strict suite, the workload
// Register sends some writes to keys that it writes only once, and reads these keys at the end. The
// value of such a key equals its number.

func writeOnceRead(peer string, key int) *operation {
	o := readKey(key)
	o.Peer, o.writeOnce = peer, true
	return o
}

func (w *commandRegister) writeOnce(key int) *operation {
	o := w.store(key, key)
	o.writeOnce = true
	return o
}

// onceWrites returns the acknowledged writes to write-once keys, by key.
func (w *commandRegister) onceWrites() map[int]*operation {
	writes := map[int]*operation{}
	for _, o := range w.acknowledged() {
		if o.writeOnce {
			writes[o.number("key")] = o
		}
	}
	return writes
}

// readWriteOnceKeys reads each write-once key at some peer. It sends the first unread key to all
// peers, to find those that answer, and spreads the other keys over them. If no peer answers within
// the recovery time, it returns the last reads.
func (w *commandRegister) readWriteOnceKeys(ctx context.Context) []*operation {
	keys := slices.Sorted(maps.Keys(w.onceWrites()))
	return w.probe(ctx, func() []*operation {
		for len(keys) > 0 {
			first := w.readAt(ctx, w.Peers, slices.Repeat(keys[:1], len(w.Peers)))
			if nobodyAnswered(first) {
				return first
			}
			keys = w.readUntilFailure(ctx, withoutFailed(w.Peers, first), keys[1:])
		}
		return nil
	})
}

// readUntilFailure reads keys in batches at the given peers, and drops each peer at its first
// failure. It returns the keys that are still unread when no peer is left.
func (w *commandRegister) readUntilFailure(ctx context.Context, peers []string, keys []int) []int {
	for len(keys) > 0 && len(peers) > 0 {
		// Use only these peers' share of the reading clients, which are half of all clients.
		allClients := w.clients(len(w.Peers))
		readers := max(1, allClients*len(peers)/(2*len(w.Peers)))
		reads := w.readAt(ctx, peers, keys[:min(len(keys), readers)])
		keys, peers = keys[len(reads):], withoutFailed(peers, reads)
		for _, o := range slices.DeleteFunc(reads, (*operation).answered) {
			keys = append(keys, o.number("key"))
		}
	}
	return keys
}

// readAt assigns the keys to the peers in turn, and reads them all concurrently.
func (w *commandRegister) readAt(ctx context.Context, peers []string, keys []int) []*operation {
	reads := make([]*operation, len(keys))
	for i, key := range keys {
		reads[i] = writeOnceRead(peers[i%len(peers)], key)
		reads[i].final = true
	}
	w.doAll(ctx, reads)
	return reads
}

// withoutFailed returns the peers at which none of the reads has failed.
func withoutFailed(peers []string, reads []*operation) []string {
	failed := slices.DeleteFunc(slices.Clone(reads), (*operation).answered)
	return phrase.Without(peers, phrase.Each(failed, func(o *operation) string { return o.Peer }))
}

// checkOnceKeys checks that the final read of each write-once key returned the written value.
// It returns the number of correct keys, or the first violation.
func (w *commandRegister) checkOnceKeys() (int, *record.Violation) {
	writes, intact := w.onceWrites(), map[int]bool{}
	for _, o := range w.ops {
		key := o.number("key")
		switch value, ok := answerValue[int](o); {
		case !o.final || !ok:
		case value == key:
			intact[key] = true
		default:
			// CheckOrder describes the mismatch as a violation. It returns an error only if it
			// gives up, which it never does on two operations.
			if wrong, _ := invariant.CheckOrder(registerOf([]*operation{writes[key], o}, nil)); wrong != nil {
				return 0, wrong
			}
		}
	}
	return len(intact), nil
}
