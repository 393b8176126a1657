package machine

import (
	"maps"
	"path"
	"slices"
	"strings"
	"time"
)

// This file finds out what a power loss took, by comparing the files before and after it. It also
// notices when a program first reads one of them, because only such a loss can explain a failure.

// LostFile is a file or directory that a power loss has changed. It is immutable, so forks share it.
type LostFile struct {
	Path string
	// At is the time of the power loss.
	At time.Duration
	// Undone is the change of the name that was undone: "creation", "removal", "replacement" or "".
	// A rename is a removal, and one of the other two.
	Undone string
	// Bytes is how many of the file's bytes are gone or differ.
	Bytes                 int64
	SizeBefore, SizeAfter int64
}

// fileVersion is what a path leads to at one moment. The zero value means that it does not exist.
type fileVersion struct {
	node *inode
	data fileContent
}

// LosePower is Machine.Tear if torn is set, and Disk.Crash otherwise. It returns what the disk has
// lost, sorted by path.
func (m *Machine) LosePower(torn bool) (lost []*LostFile) {
	d, atRisk := m.Disk, map[*inode]bool{}
	for _, change := range d.journal {
		atRisk[change.node], atRisk[change.replaced] = true, true
	}
	before := d.versions(atRisk)
	if torn {
		m.Tear()
	} else {
		d.Crash()
	}
	after := d.versions(atRisk)
	compare := func(at string) {
		f := lossBetween(before[at], after[at])
		if f == nil {
			return
		}
		f.Path, f.At = at, m.world.Now()
		lost = append(lost, f)
	}
	for at := range before {
		compare(at)
	}
	for at := range after {
		if before[at].node == nil {
			compare(at)
		}
	}
	slices.SortFunc(lost, func(a, b *LostFile) int { return strings.Compare(a.Path, b.Path) })
	for _, f := range lost {
		if n := after[f.Path].node; n != nil {
			n.unreadLoss = f
			delete(d.lostNames, f.Path)
		} else {
			d.lostNames[f.Path] = f
		}
	}
	return lost
}

// versions adds the files with unsynced data to atRisk, and returns by path all that is at or below
// those inodes. It skips each tmpfs, which no program expects to survive, and the spared directory,
// which is not the program's.
func (d *Disk) versions(atRisk map[*inode]bool) map[string]fileVersion {
	byPath := map[string]fileVersion{}
	var visit func(dir *inode, dirPath string, all bool)
	visit = func(dir *inode, dirPath string, all bool) {
		for name, e := range dir.entries {
			if e.kind == regular && (e.dirtySince != 0 || e.data != e.synced) {
				atRisk[e] = true
			}
			wanted := all || atRisk[e]
			if !wanted && len(e.entries) == 0 {
				continue
			}
			at := dirPath + "/" + name
			if e.isTmpfsRoot() || at == d.Spared {
				continue
			}
			if wanted {
				byPath[at] = fileVersion{e, e.data}
			}
			visit(e, at, wanted)
		}
	}
	visit(d.root, "", false)
	return byPath
}

// lossBetween returns the difference between two versions, without its path and time, or nil.
func lossBetween(before, after fileVersion) *LostFile {
	if before == after {
		return nil
	}
	f := &LostFile{Bytes: before.data.bytesNotIn(after.data), SizeBefore: before.data.size, SizeAfter: after.data.size}
	switch {
	case after.node == nil:
		f.Undone = "creation"
	case before.node == nil:
		f.Undone = "removal"
	case before.node != after.node:
		f.Undone = "replacement"
	case f.Bytes == 0 && f.SizeBefore == f.SizeAfter:
		return nil
	}
	return f
}

// bytesNotIn counts the bytes that another version of a file lacks, or in which it differs.
func (c *fileContent) bytesNotIn(other fileContent) int64 {
	common := min(c.size, other.size)
	count := c.size - common
	c.blocks.eachChange(blocksOf(0, common), other.blocks, func(index int64, _ string) {
		var a, b [blockSize]byte
		for i := range min(c.read(a[:], index*blockSize), other.read(b[:], index*blockSize)) {
			if a[i] != b[i] {
				count++
			}
		}
	})
	return count
}

func (e dirEntry) path() string { return path.Join(e.dir.Path(), e.name) }

// noteLossAt reports the loss that a lookup has met, if any. reads says whether the program opens
// the file for reading. Otherwise, a loss of data counts only if the file is empty, since a program
// need not open that.
func (p *Process) noteLossAt(at resolvedPath, reads bool) {
	if at.gap.dir != nil && at.gap.dir.Volume() == 0 && len(p.Machine.Disk.lostNames) > 0 {
		p.noteLostName(at.gap.path())
	}
	if at.node == nil {
		return
	}
	if f := at.node.unreadLoss; f != nil && (reads || f.Undone != "" || at.node.data.size == 0) {
		at.node.unreadLoss = nil
		p.reportLoss(f)
	}
}

// noteLossesIn reports the lost names of a directory that the program lists.
func (p *Process) noteLossesIn(dir *inode) {
	lost := p.Machine.Disk.lostNames
	if len(lost) == 0 || dir.Volume() != 0 {
		return
	}
	listed := dir.Path()
	for _, at := range slices.Sorted(maps.Keys(lost)) {
		if path.Dir(at) == listed {
			p.noteLostName(at)
		}
	}
}

func (p *Process) noteLostName(at string) {
	if f := p.Machine.Disk.lostNames[at]; f != nil {
		delete(p.Machine.Disk.lostNames, at)
		p.reportLoss(f)
	}
}

func (p *Process) reportLoss(f *LostFile) {
	if w := p.world; w.ReadLost != nil {
		w.ReadLost(w, p, f)
	}
}
