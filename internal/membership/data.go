package membership

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	lru "github.com/hashicorp/golang-lru"

	"peerlab.example/peerlab/app"
)

// This file is the key-value store that all members of a group replicate. Each write gets a stamp
// from a hybrid logical clock, and is gossiped. A "full sync", in which two members exchange their
// whole state, repairs what gossip missed. A deletion is kept as a tombstone, so that an older
// value cannot come back. Clock.observe advances the clock past a stamp, or returns false if the
// stamp is implausibly far ahead.

const (
	// maxTombstones is how many deletions a full sync carries.
	maxTombstones = 1024
	// maxOldTombstones is how many older deletions a member remembers, without sending them.
	maxOldTombstones = 16 * maxTombstones
	// dataSlack multiplies the limits app.MaxEntries and app.MaxData for entries from other
	// members, because both sides of a partition may fill the group's data.
	dataSlack = 2
	// noSlack leaves these limits as they are, for this member's own writes.
	noSlack = 1
)

// dataKey names an entry. Each application has its own keys.
type dataKey struct{ app, key string }

// dataStore holds the replicated data of all applications. The last writer wins. Members that have
// merged the same entries hold the same data, whatever the order.
type dataStore struct {
	clock *Clock
	self  string // the ID of this member
	// onChange receives each change, in order. send gossips a change. Both are called with mu held
	// and must not block.
	onChange func(dataKey, app.Entry)
	send     func(dataKey, app.Entry) error

	mu            sync.Mutex
	data          map[dataKey]app.Entry // guarded by mu; values and the newest tombstones
	oldTombstones *lru.Cache            // the stamps of older deletions, by dataKey
	evictions     rejectionLog          // logs evictions from oldTombstones, with a rate limit
	total         dataUsage             // guarded by mu
	writers       map[string]dataUsage  // guarded by mu; by the ID of the member that wrote the values
	hash          uint64                // guarded by mu; the sum of the hashes of all values
	changed       time.Time             // guarded by mu
}

// dataUsage is the number of keys that have a value, and the size of keys and values.
type dataUsage struct{ keys, bytes int }

// These signs say whether an entry is added to a sum or subtracted from it.
const signAdd, signSubtract = 1, -1

// add adds an entry, or subtracts it if sign is signSubtract.
func (u dataUsage) add(k dataKey, e app.Entry, sign int) dataUsage {
	return dataUsage{u.keys + sign, u.bytes + sign*(len(k.key)+len(e.Value))}
}

func newStore(clock *Clock, self string) *dataStore {
	stamps, _ := lru.New(maxOldTombstones) // fails only for sizes below 1
	return &dataStore{
		clock: clock, self: self, data: make(map[dataKey]app.Entry), oldTombstones: stamps, writers: make(map[string]dataUsage),
	}
}

func checkKey(k dataKey) error {
	return errors.Join(checkText("application", k.app, maxName), checkText("key", k.key, app.MaxKey))
}

// set writes a value of this member.
func (s *dataStore) set(k dataKey, value []byte) error {
	if err := checkKey(k); err != nil {
		return fmt.Errorf("set: %w", err)
	}
	if len(value) > app.MaxValue {
		return fmt.Errorf("set %s: the value has %d bytes; the limit is %d: %w", k.key, len(value), app.MaxValue, ErrTooLarge)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	e := app.Entry{Key: k.key, Value: bytes.Clone(value), Stamp: app.Stamp{Node: s.self}}
	if err := s.checkQuota(k, e, noSlack); err != nil {
		return fmt.Errorf("set %s: %w", k.key, err)
	}
	return s.write(k, e)
}

func (s *dataStore) remove(k dataKey) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if d, ok := s.data[k]; !ok || d.Deleted {
		return nil
	}
	return s.write(k, app.Entry{Key: k.key, Deleted: true})
}

// write stamps an entry and stores it. The lock is held.
func (s *dataStore) write(k dataKey, e app.Entry) error {
	s.clock.observe(s.data[k].Stamp) // the new stamp must exceed the one that it replaces
	e.Stamp = s.clock.Stamp(s.self)
	if err := s.send(k, e); err != nil {
		return fmt.Errorf("key %s: %w", k.key, err)
	}
	s.put(k, e)
	return nil
}

// checkQuota returns ErrFull if storing e would exceed a limit. The lock is held.
//
// There are limits for all data together, and a share of them for each writer. With noSlack, for
// a write of this member, the total may reach the limits, and the writer half of them. With
// dataSlack, for a write of another member, the total may reach twice the limits, and the writer
// three quarters of the plain limits, because its deletions may still be on their way.
func (s *dataStore) checkQuota(k dataKey, e app.Entry, slack int) error {
	total, own := s.total, s.writers[e.Stamp.Node]
	if old, ok := s.data[k]; ok && !old.Deleted {
		total = total.add(k, old, signSubtract)
		if old.Stamp.Node == e.Stamp.Node {
			own = own.add(k, old, signSubtract)
		}
	}
	newTotal, newOwn := total.add(k, e, signAdd), own.add(k, e, signAdd)
	quarters := 2 // the writer's share of the plain limits
	if slack == dataSlack {
		quarters = 3
	}
	share := dataUsage{keys: quarters * app.MaxEntries / 4, bytes: quarters * app.MaxData / 4}
	switch {
	case newTotal.keys > slack*app.MaxEntries:
		return fmt.Errorf("%d keys have a value: %w", total.keys, ErrFull)
	case newTotal.bytes > slack*app.MaxData:
		return fmt.Errorf("keys and values have %d bytes of %d: %w", total.bytes, slack*app.MaxData, ErrFull)
	case newOwn.keys > share.keys || newOwn.bytes > share.bytes:
		return fmt.Errorf("one member has written %d keys with %d bytes, its share of the group's data: %w", own.keys, own.bytes, ErrFull)
	}
	return nil
}

// restampOwnEntries gives new stamps to the entries that this member wrote while its clock was
// wrong, because other members reject those. Call it after a full sync, so that newer values of
// other members win.
func (s *dataStore) restampOwnEntries() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for k, e := range s.data {
		if e.Stamp.Node == s.self && !s.clock.observe(e.Stamp) {
			_ = s.write(k, e) // if gossip is busy, the next full sync tries again
		}
	}
}

// merge stores an entry of another member if it is newer than ours, and reports whether it did. If
// relay is set, merge then gossips the entry on.
func (s *dataStore) merge(k dataKey, e app.Entry, relay bool) (bool, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	old, ok := s.data[k]
	// If the key was deleted long ago, that deletion stands in for the stored entry.
	if stamp, wasDeleted := s.oldTombstones.Get(k); wasDeleted && !ok {
		old, ok = app.Entry{Key: k.key, Deleted: true, Stamp: stamp.(app.Stamp)}, true
		if !e.Deleted && !newer(e, old) {
			s.put(k, old)
			_ = s.send(k, old) // a member that missed the deletion has brought the value back
		}
	}
	if ok && !newer(e, old) {
		// Keep the stored entry, unless its stamp is so far in the future that observe rejects it.
		// Then it came from a wrong clock, and loses to any entry with another stamp.
		if e.Stamp == old.Stamp || s.clock.observe(old.Stamp) {
			return false, nil
		}
	}
	if !s.clock.observe(e.Stamp) {
		return false, fmt.Errorf("key %q: its time %s is more than %s ahead of the group's clocks", k.key, e.Stamp, maxAhead)
	}
	if !e.Deleted {
		if err := s.checkQuota(k, e, dataSlack); err != nil {
			return false, fmt.Errorf("key %q: %w", k.key, err)
		}
	}
	s.put(k, e)
	if relay {
		_ = s.send(k, e) // a later full sync carries the entry, too
	}
	return true, nil
}

// newer reports whether e replaces old. Only a broken writer gives one stamp to different entries,
// but members agree even then.
func newer(e, old app.Entry) bool {
	c := e.Stamp.Compare(old.Stamp)
	if c == 0 && e.Deleted != old.Deleted {
		return e.Deleted
	}
	return cmp.Or(c, bytes.Compare(e.Value, old.Value)) > 0
}

// put stores an entry. The lock is held.
func (s *dataStore) put(k dataKey, e app.Entry) {
	s.drop(k)
	if !e.Deleted {
		s.count(k, e, signAdd)
	} else if s.tombstones() >= maxTombstones {
		s.retireOldestTombstone()
	}
	s.data[k], s.changed = e, time.Now()
	s.onChange(k, e)
}

// drop removes an entry and leaves no tombstone. The lock is held.
func (s *dataStore) drop(k dataKey) {
	if e, ok := s.data[k]; ok && !e.Deleted {
		s.count(k, e, signSubtract)
	}
	delete(s.data, k)
}

// count adds an entry to the totals, or subtracts it if sign is signSubtract. The lock is held.
func (s *dataStore) count(k dataKey, e app.Entry, sign int) {
	entryHash := hash("%q %q %q %d %d %q", k.app, k.key, e.Value, e.Stamp.Wall, e.Stamp.Logical, e.Stamp.Node)
	s.hash += uint64(sign) * entryHash //nolint:gosec // overflows on purpose
	s.total = s.total.add(k, e, sign)
	own := s.writers[e.Stamp.Node].add(k, e, sign)
	s.writers[e.Stamp.Node] = own
	if own.keys == 0 {
		delete(s.writers, e.Stamp.Node)
	}
}

// tombstones returns the number of deletions in s.data. The lock is held.
func (s *dataStore) tombstones() int { return len(s.data) - s.total.keys }

// retireOldestTombstone moves the oldest deletion from data to oldTombstones. The lock is held.
func (s *dataStore) retireOldestTombstone() {
	var oldest dataKey
	var stamp app.Stamp
	for k, d := range s.data {
		if d.Deleted && (stamp == app.Stamp{} || d.Stamp.Compare(stamp) < 0) {
			oldest, stamp = k, d.Stamp
		}
	}
	s.drop(oldest)
	if s.oldTombstones.Add(oldest, stamp) {
		s.evictions.add(onlyKind).Msg("evicted the oldest tombstone; a member that missed the deletion may resurrect the key")
	}
}

// get returns a copy of a value.
func (s *dataStore) get(k dataKey) ([]byte, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	d, ok := s.data[k]
	if !ok || d.Deleted {
		return nil, false
	}
	return append([]byte{}, d.Value...), true
}

// replay calls f with copies of an application's entries, sorted by key, without deletions. No
// change happens meanwhile.
func (s *dataStore) replay(application string, f func([]app.Entry)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var out []app.Entry
	for k, d := range s.data {
		if k.app == application && !d.Deleted {
			d.Value = append([]byte{}, d.Value...)
			out = append(out, d)
		}
	}
	slices.SortFunc(out, func(a, b app.Entry) int { return cmp.Compare(a.Key, b.Key) })
	f(out)
}

// counts returns the number of keys with a value, and of remembered deletions.
func (s *dataStore) counts() (live, deleted int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.total.keys, s.tombstones()
}

// digest returns a hash of all values, and when the data last changed.
func (s *dataStore) digest() (uint64, time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.hash, s.changed
}
