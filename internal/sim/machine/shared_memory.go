package machine

// SharedMemoryDir has the files of shm_open and memfd_create. Disk.Mount makes it a tmpfs, as on Linux.
const SharedMemoryDir = "/dev/shm"

// sharedMemory returns the inode of SharedMemoryDir, or nil if the disk has no tmpfs there.
func (d *Disk) sharedMemory() *inode {
	if !d.hasTmpfs {
		return nil
	}
	return d.find(d.root, SharedMemoryDir, true).node
}

// InMemory reports whether an inode is in the tmpfs. Programs must be able to tell: MariaDB never
// syncs a log that is on the same device as /dev/shm.
func (n *inode) InMemory() bool { return n.within(n.disk.sharedMemory()) }

// clearSharedMemory empties the tmpfs, at the end of a power loss.
func (d *Disk) clearSharedMemory() {
	if dir := d.sharedMemory(); dir != nil {
		dir.removeEntries()
		d.commit(len(d.journal))
	}
}

func (n *inode) removeEntries() {
	for name, e := range n.entries {
		e.removeEntries()
		n.disk.moveName(e, dirEntry{n, name}, dirEntry{})
	}
}
