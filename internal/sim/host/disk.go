package host

import (
	"encoding/json"
	"path"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/machine"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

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
