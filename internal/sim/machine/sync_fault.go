package machine

import (
	"crypto/subtle"
	"time"
)

// A failed sync behaves as on ext4 (Rebello and others, "Can Applications Recover from fsync
// Failures?", 2020). It reports its error once to each open file. Later syncs succeed, but do not
// write its data. Reads still see that data until the power is lost. The size and the name of the
// file become durable with the next sync.
//
// Linux does write such data along with a later write to the same page, unless it has evicted that
// page meanwhile. No program can rely on that, so here only the bytes that a program writes again
// are saved.

// SyncFaults are the faults of the syncs of a disk.
type SyncFaults struct {
	Failing bool          // syncs return EIO, and lose their data
	Delay   time.Duration // each sync takes this much longer
}

// FaultySyncs counts the syncs that SyncFaults have hit.
type FaultySyncs struct{ Failed, Delayed int }

// exemptFromFaults reports whether an inode is exempt from SyncFaults and from corruption. Loggers
// sync standard output, which is not on the disk.
func (n *inode) exemptFromFaults() bool {
	d := n.disk
	if n.kind == terminal || n.InMemory() {
		return true
	}
	const followLinks = true
	return d.Spared != "" && n.within(d.find(d.root, d.Spared, followLinks).node)
}

// SyncDelay returns the time for which an engine must let its caller wait before it syncs a file. The data is
// not durable meanwhile.
func (p *Process) SyncDelay(f *File) time.Duration {
	if !f.stored() || f.disk.Delay == 0 || f.exemptFromFaults() {
		return 0
	}
	p.Machine.FaultySyncs.Delayed++
	return f.disk.Delay
}

// SyncAllDelay is SyncDelay for SyncAll.
func (p *Process) SyncAllDelay() time.Duration { return p.SyncDelay(&File{inode: p.Machine.Disk.root}) }

// failSync is called before a sync of some blocks, and returns EIO if that sync must fail. It fails
// if the disk is failing now. It also fails once after a sync through another open file of the same
// inode has lost data.
func (p *Process) failSync(f *File, r blockRange) Errno {
	fails := f.disk.Failing && !f.exemptFromFaults()
	if fails {
		p.Machine.FaultySyncs.Failed++
		if f.loseDirty(r) {
			p.Machine.noteLoss(f.inode)
		}
	}
	if !fails && !f.unreportedLoss {
		return 0
	}
	f.unreportedLoss = false
	return EIO
}

// noteLoss makes the next sync of each open file of an inode fail.
func (m *Machine) noteLoss(n *inode) {
	note := func(f *File) {
		if f != nil && f.inode == n {
			f.unreportedLoss = true
		}
	}
	for _, p := range m.processes {
		for _, f := range p.files {
			note(f)
		}
		for _, mapping := range p.mappings {
			note(mapping.File)
		}
	}
}

// loseDirty keeps the dirty data in some blocks from ever being written, and reports whether there was any.
func (c *pageCache) loseDirty(r blockRange) (anyLost bool) {
	durable := c.synced             // a copy, which resize can change
	if c.leastSize < durable.size { // a truncation is not lost, because it belongs to the journal
		durable.resize(c.leastSize)
	}
	// Record each lost byte as the XOR of its cached and its durable value. toWrite applies that
	// XOR again, and so writes the old value.
	for extent := range c.dirty.extents(r) {
		// Visit the blocks that this sync would have changed.
		c.toWrite(extent).eachChange(extent, durable.blocks, func(index int64, _ string) {
			difference := xor(c.data.blocks.get(index), durable.blocks.get(index))
			c.lost.write([]byte(difference), index*blockSize)
			anyLost = true
		})
	}
	return anyLost
}

// forgetLoss lets syncs write the bytes in [from, to) again, because they have changed.
func (c *pageCache) forgetLoss(from, to int64) {
	if c.lost.blocks != nil {
		c.lost.punchHole(from, to)
	}
}

// toWrite returns the blocks as a sync of a range writes them: without what earlier syncs have lost.
func (c *pageCache) toWrite(r blockRange) *blockTree {
	blocks := c.data.blocks
	c.lost.blocks.eachChange(r, nil, func(index int64, difference string) {
		block := xor(blocks.get(index), difference)
		blocks = blocks.set(blockRange{index, index + 1}, func(int64) string { return block })
	})
	return blocks
}

// xor combines the data of two blocks. The result has the full size.
func xor(a, b string) string {
	out := []byte(a + zeros[len(a):])
	subtle.XORBytes(out, out[:len(b)], []byte(b))
	return string(out)
}

// SyncDisk makes all data and names durable, whatever faults the disk has. What failed syncs have
// lost stays lost.
func (m *Machine) SyncDisk() {
	m.FlushMappings()
	d := m.Disk
	d.root.eachFile(func(n *inode) { n.writeBack(allBlocks) })
	d.commit(len(d.journal))
}
