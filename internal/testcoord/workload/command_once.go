package workload

import (
	"context"
	"maps"
	"slices"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/invariant"
)

// The next write to a key hides that an earlier one was lost. So the workload Register sends some
// writes to write-once keys, and reads these at the end. The number of such a key is its value.
//
// A store may have a fixed set of keys, and reject others, ignore them, panic, or map them to its own.
// So these writes begin only after a trial has shown that the store can add a key.

// mostTrials allows for trials that fail because of a fault.
const mostTrials = 10

// onceKeys says whether a register uses write-once keys. The lock of its history guards it.
type onceKeys struct {
	trials          int
	trying, enabled bool
}

func readOnce(peer string, key int) *operation {
	o := readKey(key)
	o.Peer, o.once = peer, true
	return o
}

func (w *commandRegister) writeOnce(peer string, key int) *operation {
	o := w.store(key, key)
	o.Peer, o.once = peer, true
	return o
}

// followUp runs a trial at a peer that has just acknowledged a write.
func (w *commandRegister) followUp(ctx context.Context, write *operation) {
	if write.Type != "write" || !write.Passed() || !w.beginTrial() {
		return
	}
	returns := func(o *operation, want int) bool {
		o.probe, o.mayPanic = true, true
		w.do(ctx, o)
		value, _ := got[int](o)
		return o.Passed() && value == want
	}
	peer, key := write.Peer, write.number("value")
	added := returns(readOnce(peer, key), 0) && returns(w.writeOnce(peer, key), 0) && returns(readOnce(peer, key), key)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.once.trying, w.once.enabled = false, added
}

// beginTrial reports whether a trial is due. All ordinary keys must have values by then, so that
// its first read notices if the new key is only another name for one of them.
func (w *commandRegister) beginTrial() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	ready := w.mayAddKeys() && w.passed["read"] && len(w.recent) == w.KeyCount()
	if !ready || w.once.trying || w.once.enabled || w.once.trials == mostTrials {
		return false
	}
	w.once.trying = true
	w.once.trials++
	return true
}

// onceWrites returns the acknowledged writes to write-once keys, by key.
func (w *commandRegister) onceWrites() map[int]*operation {
	writes := map[int]*operation{}
	for _, o := range w.acknowledged() {
		if o.once && w.once.enabled {
			writes[o.number("key")] = o
		}
	}
	return writes
}

// readOnceKeys reads each write-once key at some peer. If no peer answers for one, it returns those reads.
func (w *commandRegister) readOnceKeys(ctx context.Context) []*operation {
	keys := slices.Sorted(maps.Keys(w.onceWrites()))
	return w.probe(ctx, func() []*operation {
		for len(keys) > 0 {
			first := w.readAt(ctx, w.Peers, slices.Repeat(keys[:1], len(w.Peers)))
			if unanswered(first) != nil {
				return first
			}
			keys = w.readUntilFailure(ctx, withoutFailed(w.Peers, first), keys[1:])
		}
		return nil
	})
}

// readUntilFailure reads keys at some peers until each has failed once, and returns the unread keys.
func (w *commandRegister) readUntilFailure(ctx context.Context, peers []string, keys []int) []int {
	for len(keys) > 0 && len(peers) > 0 {
		readers := max(1, w.clients(len(w.Peers))*len(peers)/(2*len(w.Peers))) // as in takeClient
		reads := w.readAt(ctx, peers, keys[:min(len(keys), readers)])
		keys, peers = keys[len(reads):], withoutFailed(peers, reads)
		for _, o := range slices.DeleteFunc(reads, (*operation).answered) {
			keys = append(keys, o.number("key"))
		}
	}
	return keys
}

// readAt deals keys out to peers, and reads them at the same time.
func (w *commandRegister) readAt(ctx context.Context, peers []string, keys []int) []*operation {
	reads := make([]*operation, len(keys))
	for i, key := range keys {
		reads[i] = readOnce(peers[i%len(peers)], key)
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
		switch value, ok := got[int](o); {
		case !o.final || !ok:
		case value == key:
			intact[key] = true
		default: // CheckOrder never gives up on two operations
			if wrong, _ := invariant.CheckOrder(registerOf([]*operation{writes[key], o}, nil)); wrong != nil {
				return 0, wrong
			}
		}
	}
	return len(intact), nil
}
