package membership

import (
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"peerlab.example/peerlab/app"
	membershipv1 "peerlab.example/peerlab/proto/peerlab/membership/v1"
)

// This file connects the replicated key-value store to the network. Each write is gossiped as one
// entry. In addition, two members now and then exchange all their entries in a "full sync"
// (memberlist's push/pull). Outgoing gossip waits in n.outbox, and callbacks such as OnData wait in
// n.queue.

// maxSyncRelays is how many new entries of a full sync the peer gossips. After a partition, only a
// few members sync with the other side, and the others learn the entries from gossip. Further
// entries spread by full syncs.
const maxSyncRelays = 128

// Set writes a key of an application, at all members. The documentation of app.Data lists the
// limits on sizes.
func (n *Peer) Set(application, key string, value []byte) error {
	return n.store.set(dataKey{application, key}, value)
}

// Delete removes a key of an application, at all members.
func (n *Peer) Delete(application, key string) error {
	// Check here that the peer is running, because deleting a missing key sends no gossip, and so
	// would not fail.
	if _, err := n.active(); err != nil {
		return fmt.Errorf("delete %s: %w", key, err)
	}
	return n.store.remove(dataKey{application, key})
}

// Get returns a copy of the value of a key.
func (n *Peer) Get(application, key string) ([]byte, bool) {
	return n.store.get(dataKey{application, key})
}

// Entries returns copies of an application's entries, sorted by key, without deletions.
func (n *Peer) Entries(application string) (all []app.Entry) {
	n.store.replay(application, func(entries []app.Entry) { all = entries })
	return all
}

// Replay calls f with all entries of an application. After f, OnData receives all later changes.
// Replay does not wait for f.
func (n *Peer) Replay(application string, f func([]app.Entry)) {
	n.store.replay(application, func(all []app.Entry) { n.queue.put(func() { f(all) }) })
}

// queueDataChange queues a change for OnData. The store holds its lock, which keeps the order.
func (n *Peer) queueDataChange(k dataKey, e app.Entry) {
	e.Value = slices.Clone(e.Value)
	n.queue.put(func() { n.cfg.OnData(k.app, e) })
}

// sendEntry gossips an entry. It replaces an older version that still waits. The store calls it
// with its lock held.
func (n *Peer) sendEntry(k dataKey, e app.Entry) error {
	if _, err := n.active(); err != nil {
		return err
	}
	// This cannot fail, because all texts in an entry are valid UTF-8. Every entry fits into a
	// packet.
	message, _ := n.encode(&membershipv1.Gossip{What: &membershipv1.Gossip_Entry{Entry: encodeEntry(k, e)}})
	if n.queue.full() || !n.outbox.put(message, k) { // the queue is full if OnData does not keep up
		n.dropped.Add(1)
		return ErrBusy
	}
	return nil
}

// encodeSyncState returns this peer's part of a full sync, with at most maxLeaves leave messages,
// which the protocol calls goodbyes.
func (n *Peer) encodeSyncState(maxLeaves int) []byte {
	// Marshal cannot fail, because all texts are valid UTF-8.
	b, _ := proto.Marshal(&membershipv1.Sync{Entries: n.store.all(), Goodbyes: n.leaves.latest(maxLeaves)})
	return b
}

// receivedState merges the entries in a full sync from another member. receivedSyncLeaves has
// already handled the leave messages in it.
func (n *Peer) receivedState(b []byte) {
	var all membershipv1.Sync
	if err := proto.Unmarshal(b, &all); err != nil {
		n.logRejected("malformed member data", err)
		return
	}
	relays := maxSyncRelays
	if n.joining.Load() || n.outbox.size() > maxQueuedBroadcasts/2 {
		relays = 0 // only this newcomer lacks the entries, or the outbox is half full
	}
	for _, p := range all.GetEntries() {
		if n.merge(p, relays > 0) {
			relays--
		}
	}
}

// merge stores an entry of another member, and reports whether it is new. If relay is set, a new
// entry is gossiped on. An invalid entry is logged.
func (n *Peer) merge(p *membershipv1.Entry, relay bool) bool {
	k, e, err := decodeEntry(p)
	isNew := false
	if err == nil {
		isNew, err = n.store.merge(k, e, relay)
	}
	if err != nil {
		n.logRejected("an entry", err)
	}
	return isNew
}

// onlyKind is the kind for a rejectionLog whose messages all share one rate limit.
const onlyKind = ""

// logRejected logs invalid input from another member, unless it has done so recently.
func (n *Peer) logRejected(what string, err error) {
	n.refused.add(onlyKind).Err(err).Msg("refused " + what)
}

// all returns all entries and deletions, for a full sync.
func (s *dataStore) all() (entries []*membershipv1.Entry) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for k, e := range s.data {
		entries = append(entries, encodeEntry(k, e))
	}
	return entries
}

func encodeEntry(k dataKey, e app.Entry) *membershipv1.Entry {
	return &membershipv1.Entry{
		App: k.app, Key: k.key, Value: e.Value, Deleted: e.Deleted,
		Wall: e.Stamp.Wall, Logical: e.Stamp.Logical, Node: e.Stamp.Node,
	}
}

// decodeEntry returns the entry in a message of another member, and checks it.
func decodeEntry(p *membershipv1.Entry) (dataKey, app.Entry, error) {
	k := dataKey{app: p.GetApp(), key: p.GetKey()}
	e := app.Entry{
		Key: p.GetKey(), Value: p.GetValue(), Deleted: p.GetDeleted(),
		Stamp: app.Stamp{Wall: p.GetWall(), Logical: p.GetLogical(), Node: p.GetNode()},
	}
	errs := []error{checkKey(k), checkText("writer", e.Stamp.Node, maxID)}
	if e.Stamp.Wall <= 0 {
		errs = append(errs, errors.New("invalid timestamp"))
	}
	if len(e.Value) > app.MaxValue || e.Deleted && len(e.Value) > 0 { // a deletion must have no value
		errs = append(errs, fmt.Errorf("value of %d bytes: %w", len(e.Value), ErrTooLarge))
	}
	return k, e, errors.Join(errs...)
}
