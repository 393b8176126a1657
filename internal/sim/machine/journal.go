package machine

import "slices"

// A disk keeps the changes of names in a journal, as ext4 does. They become safe in the order in
// which they happened, and each one as a whole. So a kill never leaves half of a rename.

// journalMost limits the changes that are not safe, because they keep removed files in memory. The
// journal of a real disk is limited, too.
const journalMost = 1024

// entry is a name in a folder. The zero value is no name.
type entry struct {
	folder *inode
	name   string
}

// set points the name to an inode. If n is nil, it removes the name.
func (e entry) set(n *inode) {
	switch {
	case e.folder == nil:
	case n == nil:
		delete(e.folder.entries, e.name)
	default:
		e.folder.entries[e.name], n.parent = n, e.folder
	}
}

// move is a change of names. A new name has no from, and a removal has no to.
type move struct {
	node     *inode
	from, to entry
	replaced *inode // the inode that had the name to before, or nil
}

// move takes a name from an inode, gives it one, or does both.
func (d *Disk) move(n *inode, from, to entry) {
	m := move{node: n, from: from, to: to}
	if to.folder != nil {
		m.replaced = to.folder.entries[to.name]
	}
	from.set(nil)
	to.set(n)
	if d.journal = append(d.journal, m); len(d.journal) > journalMost {
		d.commit(1)
	}
}

// commit makes the oldest changes safe.
func (d *Disk) commit(count int) {
	clear(d.journal[:count])
	d.journal = d.journal[count:]
}

// sync makes a file or folder survive a kill: its data or its entries, its name, and the names of
// the folders above it.
func (d *Disk) sync(n *inode) {
	n.data.least = n.data.size
	n.synced.set(n.data)
	d.syncNames(n)
}

// syncRange is like sync for the size and some blocks of a file.
func (d *Disk) syncRange(n *inode, from, to int64) {
	n.synced.resize(min(n.synced.size, n.data.least))
	n.synced.resize(n.data.size)
	n.data.least = n.data.size
	if more := len(n.data.blocks) - len(n.synced.blocks); more > 0 {
		n.synced.blocks = append(n.synced.blocks, make([]string, more)...)
	}
	for i := from / blockSize; i < min(to/blockSize, int64(len(n.synced.blocks))); i++ {
		n.synced.blocks[i] = n.data.block(i)
	}
	d.syncNames(n)
}

func (d *Disk) syncNames(n *inode) {
	for i, m := range slices.Backward(d.journal) {
		if m.from.folder == n || m.to.folder == n || n.within(m.node) {
			d.commit(i + 1)
			return
		}
	}
}

// within reports whether n is the same inode as other, or is below it.
func (n *inode) within(other *inode) bool {
	for n != nil && n != other {
		n = n.parent
	}
	return n != nil
}

// undo takes back all changes that are not safe. An inode that returns to a folder gets the fault
// of that folder, because Fail could not reach it while it had no name.
func (d *Disk) undo() {
	for _, m := range slices.Backward(d.journal) {
		m.to.set(m.replaced)
		m.from.set(m.node)
		if m.replaced != nil {
			m.replaced.fault = m.to.folder.fault
		} else if m.to.folder == nil {
			m.node.fault = m.from.folder.fault
		}
	}
	d.journal = nil
}
