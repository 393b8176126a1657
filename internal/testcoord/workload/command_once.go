package workload

import (
	"context"
	"slices"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/invariant"
)

// The next write to a key hides that an earlier one was lost. So the workload Register sends some
// writes to write-once keys, and reads these at the end. The number of such a key is its value.
//
// A store may have a fixed set of keys, and reject or ignore others, or map them to its own.
// So these writes begin only after a trial has shown that the store can add a key.

// mostTrials allows for trials that fail because of a fault.
const mostTrials = 5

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
		o.probe = true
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

// onceWrites returns the acknowledged writes to write-once keys.
func (w *commandRegister) onceWrites() []*operation {
	return slices.DeleteFunc(w.acknowledged(), func(o *operation) bool { return !o.once || !w.once.enabled })
}

// readOnceKeys reads each write-once key at some peer. It returns the last reads if no peer answers.
func (w *commandRegister) readOnceKeys(ctx context.Context) []*operation {
	var keys []int
	for _, o := range w.onceWrites() {
		keys = append(keys, o.number("key"))
	}
	return w.probe(ctx, func() (failed []*operation) {
		peers, turn := slices.Clone(w.Peers), 0 // a peer gets no more reads after one has failed
		for len(keys) > 0 && len(peers) > 0 {
			reads := make([]*operation, min(len(keys), w.readers(len(peers))))
			for i := range reads {
				reads[i] = readOnce(peers[turn%len(peers)], keys[i])
				reads[i].final = true
				turn++
			}
			w.doAll(ctx, reads)
			keys = keys[len(reads):]
			for _, o := range slices.DeleteFunc(reads, (*operation).answered) {
				keys, failed = append(keys, o.number("key")), append(failed, o)
				peers = slices.DeleteFunc(peers, func(peer string) bool { return peer == o.Peer })
			}
		}
		if len(keys) == 0 {
			return nil
		}
		return failed
	})
}

// readers returns how many reads some of the peers may get at once; see takeClient.
func (w *commandRegister) readers(peers int) int {
	return max(1, w.clients(len(w.Peers))*peers/(2*len(w.Peers)))
}

// checkOnceKeys returns how many write-once keys were read, or else the first one that lacks its value.
func (w *commandRegister) checkOnceKeys() (read int, wrong *record.Violation) {
	last := map[int]*operation{} // the reads by key
	for _, o := range w.ops {
		if o.final && o.Passed() {
			last[o.number("key")] = o
		}
	}
	for _, write := range w.onceWrites() {
		key := write.number("key")
		if last[key] == nil {
			continue
		}
		if value, _ := got[int](last[key]); value != key {
			wrong, _ = invariant.CheckOrder(registerOf([]*operation{write, last[key]}, nil)) // too short to give up
		}
		if wrong != nil {
			return 0, wrong
		}
	}
	return len(last), nil
}
