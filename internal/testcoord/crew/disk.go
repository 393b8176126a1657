package crew

import (
	"errors"
	"fmt"
	"strconv"
	"time"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/lib/phrase"
)

// SimulatedDisk is a Machine whose disk can fail at the level of syncs and sectors. Its program need not run.
type SimulatedDisk interface {
	// FailSyncs begins or ends a time in which syncs fail, and lose their data.
	FailSyncs(fail bool)
	// DelaySyncs makes each sync take this long. 0 ends that.
	DelaySyncs(delay time.Duration)
	// FaultySyncs counts the syncs that FailSyncs and DelaySyncs have affected so far.
	FaultySyncs() FaultySyncs
	// Corrupt damages durable data. It returns nil if no file has any.
	Corrupt(Corruption) *Damage
	// SyncDisk makes all written data durable.
	SyncDisk()
}

// ReadyObserver is a Machine that is told each time its peer has become ready.
type ReadyObserver interface{ NoteReady() }

func noteReady(m Machine) {
	if observer, ok := m.(ReadyObserver); ok {
		observer.NoteReady()
	}
}

// FaultySyncs counts the syncs of a machine that have failed, and those that were slow.
type FaultySyncs struct{ Failed, Delayed int }

// Corruption selects durable data to damage.
type Corruption struct {
	// Key selects the file and the place, together with the seed.
	Key uint64
	// Glob selects the files. If it is empty, they are those that the peer's programs have written.
	Glob string
}

// Damage says which data of a file is damaged.
type Damage struct {
	File   string
	Offset int64
	// Size is the number of bytes that are garbage now, or 0 if one bit has flipped.
	Size int
}

// String returns, for example, "a bit of /data/log at offset 17".
func (d Damage) String() string {
	what, file := "a bit", d.File
	if d.Size > 0 {
		what = phrase.Counted(d.Size, "byte")
	}
	if !strconv.CanBackquote(file) || phrase.Clean(file) != file { // the program has chosen the name
		file = strconv.Quote(file)
	}
	return fmt.Sprintf("%s of %s at offset %d", what, file, d.Offset)
}

func (c *Crew) simulatedDisk(name string) (SimulatedDisk, error) {
	if disk, ok := c.peer(name).machine.(SimulatedDisk); ok {
		return disk, nil
	}
	return nil, fmt.Errorf("disk of %s: %w", name, errors.ErrUnsupported)
}

// FailSyncs begins or ends a time in which the syncs of a peer fail, and records that as a fault.
func (c *Crew) FailSyncs(name string, fail bool) error {
	disk, err := c.simulatedDisk(name)
	if err != nil {
		return err
	}
	disk.FailSyncs(fail)
	c.NoteFault([]string{name}, event.MachineFault(event.Disk, name, string(chaos.Failing), fail))
	return nil
}

// DelaySyncs changes the time that each sync of a peer takes. from is the previous delay and to the
// new one, where 0 means normal speed. It records the change as a fault.
func (c *Crew) DelaySyncs(name string, from, to time.Duration) error {
	disk, err := c.simulatedDisk(name)
	if err != nil {
		return err
	}
	disk.DelaySyncs(to)
	for _, delay := range []time.Duration{from, to} {
		if delay > 0 {
			c.NoteFault([]string{name}, event.MachineFault(event.Disk, name, fmt.Sprint(chaos.Slow, " ", delay), delay == to))
		}
	}
	return nil
}

// FaultySyncs counts the syncs of a peer that faults have hit so far.
func (c *Crew) FaultySyncs(name string) FaultySyncs {
	disk, err := c.simulatedDisk(name)
	if err != nil {
		return FaultySyncs{}
	}
	return disk.FaultySyncs()
}

// Corrupt damages durable data of a peer, and records that as a fault without a length. It returns nil if no
// file has any.
func (c *Crew) Corrupt(name string, what Corruption) (*Damage, error) {
	disk, err := c.simulatedDisk(name)
	if err != nil {
		return nil, err
	}
	damage := disk.Corrupt(what)
	if damage != nil {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.peers[name].corrupted = true
		c.addInstantFault(c.peers[name], event.Corrupt, "("+damage.String()+")")
	}
	return damage, nil
}

// SyncDisk makes all data that a peer has written durable.
func (c *Crew) SyncDisk(name string) error {
	disk, err := c.simulatedDisk(name)
	if err == nil {
		disk.SyncDisk()
	}
	return err
}
