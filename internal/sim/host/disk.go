package host

import (
	"encoding/json"
	"path"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/machine"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

// disk returns a new disk for the machine of a peer, or for that of the coordinator.
func (l *simulatedLab) disk(w *machine.World, name string) *machine.Disk {
	if i, ok := l.imageOf(name); ok {
		return l.imageDisk(w, name, i)
	}
	d := machine.NewDisk(l.epoch)
	d.MakeDir(sim.DataDir)
	d.MakeDir(sim.MemoryDir)
	d.WriteFile(machine.HostsFile, l.hosts)
	l.applySuite(d, name)
	if l.unmodified != nil && name != network.Outside {
		d.Mount(l.unmodified.files)
	}
	return d
}

// applySuite gives a new disk its size, and the files that the suite copies.
func (l *simulatedLab) applySuite(d *machine.Disk, name string) {
	isPeer := name != network.Outside
	if l.limits.Disk > 0 && isPeer {
		d.SetSize(l.limits.Disk)
	}
	d.Spared = sim.MemoryDir // sync faults and corruption skip it
	for _, f := range l.files {
		if f.Peer == "" || f.Peer == name {
			addFile(d, f)
		}
	}
	d.AddMounts(l.mountsOf(name))
	for _, p := range l.project {
		if isPeer && p.IsFor(name) && !p.IsMount() {
			d.AddTemplate(l.archives[p.Archive].template)
		}
	}
}

func addFile(d *machine.Disk, f sim.File) {
	if d.ImageRoot() != "" && !f.Mode.IsDir() {
		d.Hide(f.Path)
	}
	if f.Mode.IsDir() {
		d.MakeDir(f.Path)
	} else {
		d.WriteFile(f.Path, f.Data)
	}
	d.SetMode(f.Path, uint64(f.Mode.Perm()))
}

// controlDisk injects a disk fault into the machine m, or answers a question about its disk, at the
// request of the simulated coordinator. That is our own code, so args needs no validation.
func controlDisk(w *machine.World, m *machine.Machine, how sim.Control, args string) {
	switch how {
	case sim.FailSyncs:
		m.Disk.Failing = args == "true"
	case sim.DelaySyncs:
		m.Disk.Delay, _ = time.ParseDuration(args)
	case sim.FaultySyncs:
		writeAnswer(w, sim.DiskFile, crew.FaultySyncs(m.FaultySyncs))
	case sim.Corrupt:
		var c crew.Corruption
		_ = json.Unmarshal([]byte(args), &c)
		// Without a pattern, any file that the peer has written may be damaged.
		damage := m.Corrupt(c.Key, func(file string, written bool) bool {
			return c.Glob == "" && written || c.Glob != "" && matchesGlob(c.Glob, file)
		})
		writeAnswer(w, sim.DiskFile, (*crew.Damage)(damage))
	case sim.SyncDisk:
		m.SyncDisk()
	case sim.SyncSetup:
		m.SyncSetup()
	}
}

// matchesGlob reports whether a pattern matches the absolute path of a file. Without a slash, it
// matches the file's name in any directory. Other relative patterns begin at the peer's directory.
func matchesGlob(pattern, file string) bool {
	switch {
	case !strings.Contains(pattern, "/"):
		file = path.Base(file)
	case !path.IsAbs(pattern):
		pattern = path.Join(sim.DataDir, pattern)
	}
	matches, _ := path.Match(pattern, file) // the parser has checked the pattern
	return matches
}
