package app

import (
	"cmp"
	"fmt"
	"time"
)

// Limits of replicated data. Values are small because each one travels in one gossip packet.
const (
	// MaxKey is the length of the longest key in bytes.
	MaxKey = 128
	// MaxValue is the size of the largest value in bytes.
	MaxValue = 512
	// MaxEntries is the largest number of entries in a group, for all applications together. Deleted
	// entries do not count. One member may write at most half of MaxEntries and half of MaxData.
	MaxEntries = 1024
	// MaxData is the largest total size of a group's keys and values in bytes. A full sync sends
	// them all.
	MaxData = 256 << 10
)

// Data holds keys and values that all members of the group replicate. Each application has its own.
//
// Other members usually see a write in well under a second. Data is eventually consistent: if
// several members write a key, the write with the largest Stamp wins everywhere. Members that join
// late or were unreachable get what they missed.
//
// Data exists as long as at least one member of the group has it. A peer that leaves forgets the
// data, and gets the data again when it returns. Members remember the latest 17,000 deletions,
// so that a member that was unreachable does not bring the keys back.
type Data interface {
	// Set copies the value and stores it under the key. A key is printable text. Set returns
	// ErrNotStarted if the peer is in no group, or an error that names the exceeded limit.
	Set(key string, value []byte) error
	// Delete removes the key. An unknown key is not an error.
	Delete(key string) error
	// Get returns a copy of the value of the key.
	Get(key string) (value []byte, ok bool)
	// Entries returns copies of all entries that are not deleted, sorted by key.
	Entries() []Entry
}

// Entry is a key with its value.
type Entry struct {
	Key   string
	Value []byte
	Stamp Stamp
	// Deleted is set if the key was removed. Value is then empty.
	Deleted bool
}

// Stamp is a time of a hybrid logical clock (Kulkarni et al. 2014, "Logical Physical Clocks"). It
// is unique, close to the wall clock, and larger than all stamps that its writer had seen before.
type Stamp struct {
	// Wall is in Unix nanoseconds.
	Wall int64
	// Logical orders stamps with the same Wall.
	Logical uint32
	// Node is the ID of the member that created the stamp. It orders stamps that are otherwise
	// equal.
	Node string
}

// Compare returns -1 if s is before t, 1 if it is after t, and 0 if they are equal.
func (s Stamp) Compare(t Stamp) int {
	return cmp.Or(cmp.Compare(s.Wall, t.Wall), cmp.Compare(s.Logical, t.Logical), cmp.Compare(s.Node, t.Node))
}

// Time returns Wall as a time.Time.
func (s Stamp) Time() time.Time { return time.Unix(0, s.Wall) }

// String returns the stamp as 2006-01-02T15:04:05.999999999Z+1@0a1b2c3d, with a short ID.
func (s Stamp) String() string {
	return fmt.Sprintf("%s+%d@%.8s", s.Time().UTC().Format(time.RFC3339Nano), s.Logical, s.Node)
}

// Clock returns the time, and stamps that order the events of several peers.
type Clock interface {
	// Now returns the time of this peer's clock.
	Now() time.Time
	// Stamp returns a new stamp, larger than every stamp that this peer has created or seen.
	Stamp() Stamp
}

// Watcher is implemented by an App that watches its Data. Changed is called from one goroutine, in
// order, between Start and Stop. It must not block for long.
//
// After Start, Changed is called for all existing entries. Then it is called for each change by
// another member, including deletions, but not for this peer's own writes. The stamps of a key only
// grow. A value that was soon replaced may be skipped.
type Watcher interface {
	Changed(Entry)
}
