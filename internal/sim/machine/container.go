package machine

import (
	"net/netip"
	"regexp"
	"strings"
)

// A machine with an image resembles a container of Docker. This file has what it adds to the image.

// InitPID is the ID of the peer's program on such a machine. Unlike Linux's process 1, it adopts no
// orphans, and a signal without a handler ends it.
const InitPID = 1

// containerNameServer has the address of Docker's, which configurations such as nginx's name.
var containerNameServer = netip.MustParseAddrPort("127.0.0.11:53")

// HasImage reports whether the machine's root file system is an image.
func (m *Machine) HasImage() bool { return m.Disk.image != nil }

// AddContainerFiles completes a disk from NewImageDisk with the files that Docker replaces. As
// there, /run is no tmpfs, because images have directories in it.
func (d *Disk) AddContainerFiles(hosts []byte) {
	user, group := d.user, d.group
	d.user, d.group = 0, 0
	for _, name := range []string{"dev", "proc", "sys", ".dockerenv"} {
		dirEntry{d.root, name}.set(nil)
	}
	for _, name := range []string{"hosts", "hostname", "resolv.conf", "mtab"} {
		dirEntry{d.forceDir("/etc"), name}.set(nil)
	}
	d.addDevices()
	d.tmpfs = []*inode{d.ensureInode(SharedMemoryDir, directory, 0o1777)}
	d.mountGenerated()
	d.enableDNS()
	d.WriteFile("/.dockerenv", nil)
	d.WriteFile("/etc/hostname", nil) // see Machine.SetDisk
	d.WriteFile(HostsFile, hosts)
	d.user, d.group = user, group
}

// enableDNS makes resolvers read HostsFile and then ask the name server, as DNS faults require.
func (d *Disk) enableDNS() {
	const nsswitch = "/etc/nsswitch.conf"
	d.WriteFile("/etc/resolv.conf", []byte("nameserver "+containerNameServer.Addr().String()+"\noptions ndots:0\n"))
	n := d.find(d.root, nsswitch, true).node
	if n == nil || n.kind != regular || n.copyUp() != 0 {
		return // the defaults have both sources
	}
	text := make([]byte, n.data.size)
	n.data.read(text, 0)
	hostsLine := regexp.MustCompile(`(?m)^([ \t]*hosts[ \t]*:[ \t]*).*`)
	d.WriteFile(nsswitch, hostsLine.ReplaceAll(text, []byte("${1}files dns")))
}

// SyncSetup is SyncDisk, but only once for each disk. The entry scripts of the official PostgreSQL
// and MariaDB do not sync what they set up, so each early power loss would break them.
func (m *Machine) SyncSetup() {
	if !m.Disk.setupSynced {
		m.Disk.setupSynced = true
		m.SyncDisk()
	}
}

// isBytecodeChange reports whether a change only concerns Python's cache on a disk with an image:
// __pycache__, NAME.pyc, or the temporary NAME.pyc.NUMBER.
//
// Many images lack that cache, and compiling is most of the cost of a start. Python never syncs it,
// and cannot start if it is torn. So its names and data are durable at once. They bypass the
// journal, because a commit would also save the program's own changes, and hide its bugs.
func (d *Disk) isBytecodeChange(m nameChange) bool {
	isOther := func(e dirEntry) bool {
		return e.dir != nil && e.name != "__pycache__" && !strings.Contains(e.name+".", ".pyc.")
	}
	return d.image != nil && !isOther(m.from) && !isOther(m.to)
}

// outputOwner returns the first process of the tree whose output a terminal is.
func (p *Process) outputOwner(f *File) *Process {
	if f.ofInit && p.Lookup(InitPID) != nil {
		return p.Lookup(InitPID)
	}
	return p.first
}

// StopContainer sends a signal to the first process of a tree alone, as "docker stop" does.
func (p *Process) StopContainer(signal int32) { p.signal(SignalInfo{Number: signal}) }
