package machine

import (
	"cmp"
	"time"
)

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
	// dirtySince is the time of the first change, or 0 if there is none; see Disk.intervalEnd.
	dirtySince time.Duration
}

func (c *pageCache) markDirty(r blockRange) { c.dirty = c.dirty.replace(r, allZeroBlocks) }

// writeBack makes the dirty blocks of a range durable, and the size up to the end of that range. As in
// the journal of ext4, a size that a program has set becomes durable, too.
func (n *inode) writeBack(r blockRange) {
	if n.leastSize < n.synced.size { // a truncation has discarded the rest
		n.synced.resize(n.leastSize)
	}
	for extent := range n.dirty.extents(r) {
		n.synced.blocks = n.synced.blocks.replace(extent, n.toWrite(extent))
	}
	// The durable size grows to what the program has set, or to the end of the synced data.
	n.synced.size = max(n.synced.size, n.chosenSize, min(n.data.size, r.end*blockSize))
	n.synced.reserved = n.data.reserved
	n.leastSize, n.chosenSize = n.data.size, 0
	if n.dirty = n.dirty.replace(r, nil); n.dirty == nil {
		n.markClean()
	}
}

// dropCache forgets all that is not durable.
func (n *inode) dropCache() {
	n.pageCache = pageCache{data: n.synced, synced: n.synced, leastSize: n.synced.size}
	n.markClean()
	n.updateUsage()
}

// write, resize, reserve and punchHole change the data of a file. They ignore faults and free space.

func (n *inode) write(b []byte, at int64) {
	n.data.write(b, at)
	n.noteWrite()
	n.forgetLoss(at, at+int64(len(b)))
	n.markDirty(blocksOf(at, at+int64(len(b))))
	n.updateUsage()
}

func (n *inode) resize(size int64) {
	if size <= n.data.size {
		n.markDirty(blockRange{blocksOf(0, size).end, maxBlocks})
	}
	if size == 0 {
		n.unreadLoss = nil
	}
	n.data.resize(size)
	n.noteWrite()
	n.forgetLoss(size, maxBlocks*blockSize)
	n.leastSize, n.chosenSize = min(n.leastSize, size), size
	n.updateUsage()
}

func (n *inode) reserve(from, to int64) {
	for hole := range n.data.blocks.holes(blocksOf(from, to)) {
		n.markDirty(hole)
	}
	n.data.reserve(from, to)
	n.noteWrite()
	n.updateUsage()
}

func (n *inode) punchHole(from, to int64) {
	n.data.punchHole(from, to)
	n.noteWrite()
	n.forgetLoss(from, to)
	n.markDirty(blocksOf(from, to))
	n.updateUsage()
}

// sync is like syncData, but also saves the file's name. It saves the new name of a directory above
// the file only if the file is dirty, or has changed after that rename.
func (n *inode) sync(r blockRange) {
	if n.dirtySince != 0 {
		n.noteChange()
	}
	n.syncData(r)
	n.disk.syncNames(n, n.changedIn)
}

// syncData makes some blocks of a file survive a power loss, or the entries of a directory. It ignores
// faults.
//
// As on ext4, it commits the journal only if the data could not be read without that. So after a mere
// overwrite, a power loss can still undo an earlier rename. PostgreSQL once lost commits that way.
func (n *inode) syncData(r blockRange) {
	old, truncated := n.synced, n.leastSize < n.synced.size
	n.writeBack(r)
	last := n.createdIn
	if n.kind == directory || truncated || !n.synced.hasLayoutOf(old) {
		last = n.disk.lastChange
	}
	n.disk.syncNames(n, last)
}

// hasLayoutOf reports whether a file has kept its size and its blocks since an older version. The first
// write to a block that fallocate has reserved counts as a new block, because ext4 must record it.
func (c *fileContent) hasLayoutOf(old fileContent) bool {
	same := c.size == old.size && c.blocks.count() == old.blocks.count()
	c.blocks.eachChange(blocksOf(0, old.reserved), old.blocks, func(index int64, _ string) {
		same = same && old.blocks.get(index) != ""
	})
	return same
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
// another.
func (p *Process) SyncRange(f *File, from, to int64) Errno {
	return p.trySync(f, blocksOf(from, to), f.sync)
}

// SyncWritten finishes a write with O_SYNC or O_DSYNC.
func (p *Process) SyncWritten(f *File, from, to int64) Errno {
	if f.Flags&SyncedTimes == 0 {
		return p.SyncData(f, from, to)
	}
	return p.SyncRange(f, from, to)
}

// SyncData is like SyncRange, but for fdatasync, O_DSYNC and msync, which need not save a rename.
func (p *Process) SyncData(f *File, from, to int64) Errno {
	return p.trySync(f, blocksOf(from, to), f.syncData)
}

// trySync calls save unless the sync fails. All syncs of programs pass through it.
func (p *Process) trySync(f *File, r blockRange, save func(blockRange)) Errno {
	if !f.stored() {
		return EINVAL
	}
	errno := cmp.Or(f.syncError(), p.failSync(f, r))
	if errno == 0 {
		save(r)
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
