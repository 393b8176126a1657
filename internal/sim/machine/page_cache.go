package machine

import "cmp"

// pageCache has the data of a file twice: as programs read it, and as it survives a power loss.
//
// A sync copies only the dirty blocks, as on Linux. So a block that is not dirty may differ between the
// two versions for good, if the disk has lost or damaged it.
type pageCache struct {
	data   fileContent
	synced fileContent
	// lost marks the bytes that a failed sync has dropped, and that later syncs must not write. It
	// has cached XOR durable for such a byte, and 0 for all others. See loseDirty and toWrite.
	lost fileContent

	// These describe the changes since the latest sync.
	dirty      *blockTree // the set of blocks written, reserved or freed; their data is a dummy
	leastSize  int64      // the smallest size that the file has had
	chosenSize int64      // the size that ftruncate or fallocate has set, or 0
	// A write to a mapping cannot fail. mappedFault is the mildest disk fault (faults are ordered
	// by severity) that would have refused such a write, so that a sync can fail instead. It is 0
	// without such writes.
	mappedFault Fault
}

func (c *pageCache) markDirty(r blockRange) { c.dirty = c.dirty.replace(r, allZeroBlocks) }

// writeBack makes the dirty blocks of a range durable, and the size up to the end of that range. As in
// the journal of ext4, a size that a program has set becomes durable, too.
func (c *pageCache) writeBack(r blockRange) {
	if c.leastSize < c.synced.size { // a truncation has discarded the rest
		c.synced.resize(c.leastSize)
	}
	for extent := range c.dirty.extents(r) {
		c.synced.blocks = c.synced.blocks.replace(extent, c.toWrite(extent))
	}
	// The durable size grows to what the program has set, or to the end of the synced data.
	c.synced.size = max(c.synced.size, c.chosenSize, min(c.data.size, r.end*blockSize))
	c.synced.reserved = c.data.reserved
	c.leastSize, c.chosenSize = c.data.size, 0
	if c.dirty = c.dirty.replace(r, nil); c.dirty == nil {
		c.mappedFault = 0
	}
}

// dropCache forgets all that is not durable.
func (n *inode) dropCache() {
	n.pageCache = pageCache{data: n.synced, synced: n.synced, leastSize: n.synced.size}
	n.updateUsage()
}

// write, resize, reserve and punchHole change the data of a file. They ignore faults and free space.

func (n *inode) write(b []byte, at int64) {
	n.data.write(b, at)
	n.forgetLoss(at, at+int64(len(b)))
	n.markDirty(blocksOf(at, at+int64(len(b))))
	n.updateUsage()
}

func (n *inode) resize(size int64) {
	if size <= n.data.size {
		n.markDirty(blockRange{blocksOf(0, size).end, maxBlocks})
	}
	n.data.resize(size)
	n.forgetLoss(size, maxBlocks*blockSize)
	n.leastSize, n.chosenSize = min(n.leastSize, size), size
	n.updateUsage()
}

func (n *inode) reserve(from, to int64) {
	for hole := range n.data.blocks.holes(blocksOf(from, to)) {
		n.markDirty(hole)
	}
	n.data.reserve(from, to)
	n.updateUsage()
}

func (n *inode) punchHole(from, to int64) {
	n.data.punchHole(from, to)
	n.forgetLoss(from, to)
	n.markDirty(blocksOf(from, to))
	n.updateUsage()
}

// sync makes some blocks of a file survive a power loss, or the entries of a directory. It also saves
// the name, and the names of the directories above it. It ignores faults.
func (n *inode) sync(r blockRange) {
	n.writeBack(r)
	n.disk.syncNames(n)
}

// syncError returns why a file cannot be synced, or 0. Only here can a program learn that a disk has
// refused a write to a mapping.
func (n *inode) syncError() Errno {
	if n.mappedFault == Full && n.disk.used.blocks > n.disk.blocks {
		return ENOSPC
	}
	// The argument is the mildest fault that fails the sync. Without mapped writes, that is Broken.
	return n.faultErrno(cmp.Or(n.mappedFault, Broken))
}

// Sync is fsync.
func (p *Process) Sync(f *File) Errno { return p.SyncRange(f, 0, MaxFileSize) }

// SyncRange is like Sync, but only for the blocks that have the bytes from one offset to before
// another. All syncs of programs pass through it.
func (p *Process) SyncRange(f *File, from, to int64) Errno {
	if !f.stored() {
		return EINVAL
	}
	errno := cmp.Or(f.syncError(), p.failSync(f, blocksOf(from, to)))
	if errno == 0 {
		f.sync(blocksOf(from, to))
	}
	return errno
}

// SyncAll is syncfs.
func (p *Process) SyncAll() (errno Errno) {
	d := p.Machine.Disk
	d.root.eachFile(func(n *inode) { errno = cmp.Or(errno, p.Sync(&File{inode: n})) })
	if errno == 0 {
		d.commit(len(d.journal))
	}
	return errno
}
