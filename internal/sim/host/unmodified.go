package host

import (
	"fmt"
	"io"
	"maps"
	"os"
	"runtime"
	"slices"
	"sync"

	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/machine"
	"peerlab.example/peerlab/internal/sim/native/traced"
	"peerlab.example/peerlab/internal/system/ulimit"
)

// unmodified has what a run needs for real executables, such as python3, that are not rebuilt for
// the simulation. They run under ptrace, and see some real files of this computer.
type unmodified struct {
	*sim.Unmodified
	// engine executes the file at the path Args[0] of a machine.
	engine machine.Program
	files  *machine.RealFiles

	// These are by peer. listed maps the directories that it has listed to their real counterparts.
	// The others have the output of its latest program and client that have failed.
	listed                      map[string]map[string]string
	programErrors, clientErrors map[string]string
}

// newUnmodified returns nil for nil.
func newUnmodified(u *sim.Unmodified) *unmodified {
	if u == nil {
		return nil
	}
	return &unmodified{
		Unmodified: u, engine: &traced.Program{Log: callLog()}, files: machine.NewRealFiles(sim.MountsFor[machine.Mount](u)),
		listed: map[string]map[string]string{}, programErrors: map[string]string{}, clientErrors: map[string]string{},
	}
}

// clone returns a copy for a copy of the world, with the same engine and files. u may be nil.
func (u *unmodified) clone() *unmodified {
	if u == nil {
		return nil
	}
	c := *u
	c.listed, c.programErrors, c.clientErrors = maps.Clone(u.listed), maps.Clone(u.programErrors), maps.Clone(u.clientErrors)
	for peer, dirs := range u.listed {
		c.listed[peer] = maps.Clone(dirs)
	}
	return &c
}

// readFor names the world that runs next, and so is aborted if a real file cannot be read. u may be nil.
func (u *unmodified) readFor(w *machine.World) {
	if u != nil {
		u.files.Exhausted = func(err error) {
			w.Abort(fmt.Errorf("the simulation cannot read a real file: %w", ulimit.Explain(err)))
		}
	}
}

// lockThread ties the host to its thread for good, because all ptrace requests must come from one
// thread, and copies outlive their run. It locks only once: Go ends a program that changes the
// number of locks between two switches of a coroutine.
func (h *Host) lockThread() {
	if !h.isLocked {
		h.kept.close()
		h.kept, h.isLocked = nil, true
		runtime.LockOSThread()
	}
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
func (u *unmodified) adapt(c *machine.Command, peer string) {
	env := map[string]string{
		"PATH":             u.Path,
		"PYTHONUNBUFFERED": "1", // as with real processes
		// A power loss could tear fresh bytecode, and so fail a correct program.
		"PYTHONDONTWRITEBYTECODE": "1",
	}
	maps.Copy(env, c.Env)
	c.Args, c.Env, c.SeesRealFiles = u.commandLine(c.Args, peer), env, true
}

// commandLine replaces the name of a program with the words that start it on a peer's machine.
func (u *unmodified) commandLine(args []string, peer string) []string {
	start := slices.Clone(u.Commands[args[0]])
	if script := u.Scripts[args[0]][peer]; script != "" {
		start[len(start)-1] = script
	}
	return slices.Concat(start, args[1:])
}
