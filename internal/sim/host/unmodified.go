package host

import (
	"io"
	"maps"
	"os"
	"slices"
	"sync"

	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/machine"
	"peerlab.example/peerlab/internal/sim/native/traced"
)

// unmodified has what a run needs for real executables, such as python3, that are not rebuilt for
// the simulation. They run under ptrace, and see some real files of this computer.
type unmodified struct {
	*sim.Unmodified
	// engine executes the file at the path Args[0] of a machine.
	engine machine.Program
	files  *machine.RealFiles
}

// newUnmodified returns nil for nil.
func newUnmodified(u *sim.Unmodified) *unmodified {
	if u == nil {
		return nil
	}
	return &unmodified{u, &traced.Program{Log: callLog()}, machine.NewRealFiles(sim.MountsFor[machine.Mount](u))}
}

// callLog returns the file that the environment variable SIMULATION_CALLS names, or nil. The system
// calls of unmodified programs are logged there, to help debug package traced.
var callLog = sync.OnceValue(func() io.Writer {
	f, err := os.OpenFile(os.Getenv("SIMULATION_CALLS"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return nil
	}
	return f
})

// has reports whether a program of the suite runs unmodified. u may be nil.
func (u *unmodified) has(program string) bool { return u != nil && u.Commands[program] != nil }

// adapt completes the command for such a program. The suite's own variables take precedence.
func (u *unmodified) adapt(c *machine.Command) {
	env := map[string]string{
		"PATH":             u.Path,
		"PYTHONUNBUFFERED": "1", // as with real processes
	}
	maps.Copy(env, c.Env)
	c.Args, c.Env, c.SeesRealFiles = slices.Concat(u.Commands[c.Args[0]], c.Args[1:]), env, true
}

// missedFile is a path at which a program of a peer has found nothing.
type missedFile struct{ peer, path string }

// noteMissed remembers that a program has not found a file. Each miss gets a rising number, so that
// the files can be sorted by their latest miss.
func (l *simulatedLab) noteMissed(_ *machine.World, from *machine.Process, path string) {
	l.misses++
	l.missed[missedFile{from.Machine.Name, path}] = l.misses
}

// hiddenFiles returns the files that programs did not find on their machines, although this
// computer has them. The one that was missed last comes last.
func (l *simulatedLab) hiddenFiles() (hidden []sim.HiddenFile) {
	byUse := func(a, b missedFile) int { return l.missed[a] - l.missed[b] }
	for _, f := range slices.SortedFunc(maps.Keys(l.missed), byUse) {
		if name := l.unmodified.HiddenName(f.path); name != "" {
			hidden = append(hidden, sim.HiddenFile{Peer: f.peer, Name: name})
		}
	}
	return hidden
}
