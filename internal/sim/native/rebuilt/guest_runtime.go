//go:build linux && amd64

package rebuilt

import (
	"errors"
	"maps"
	"slices"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
	"peerlab.example/peerlab/internal/sim/native"
	"peerlab.example/peerlab/internal/sim/native/slot"
	"peerlab.example/peerlab/internal/sim/native/wire"
)

// guestRuntime is where a simulated Go program (a guest) really runs: in a child process, or, which
// is faster, in a "slot", a range of addresses inside this process. The guest and the simulator
// take turns, and exchange system calls through a header in shared memory.
type guestRuntime interface {
	native.Guest
	Header() *wire.Header
	// Activate brings the guest's memory back after others have run, because the copies of a guest
	// share one slot. With lostFiles, the caller must map the guest's files again.
	Activate() (lostFiles bool, err error)
	// Turn runs the guest until its next system call. It returns false if the guest has ended.
	Turn() bool
	Stack() string
	CheckMemory(machine.MemoryLimits)
	// Reap kills the guest unless it has exited, and returns its status.
	Reap() unix.WaitStatus
	Close()

	// open makes the header, and the real file that backs the guest's mappings of simulated files.
	open() error
	// start runs the program until its first turn ends. It returns what the program has printed before that.
	start() (printed []byte, err error)
	// fork copies a guest that waits. The result must be closed even after an error.
	fork(*machine.Process, *native.SharedFile) (guestRuntime, error)
}

// execArgs has the arguments of execve.
type execArgs struct {
	file      string
	args, env []string
}

// A guest with enough memory collects its garbage later than Go would, and starts with larger
// stacks. instance.start passes these sizes to it.
const heapMinimum, stackSize = 32 << 20, 16 << 10

// hasAmpleMemory reports whether a few more megabytes do not matter on a machine. A slot requires
// that, because the pages that an earlier guest has left there count as memory.
func hasAmpleMemory(m *machine.Machine) bool { return m.Memory == 0 || m.Memory >= 1<<30 }

// newRuntime returns a slot for a process if possible, or else a child process. seat is a small
// number that decides the guest's addresses in both cases, and is the index of the slot.
func (p *Program) newRuntime(of *machine.Process, seat int, shared *native.SharedFile) guestRuntime {
	c := execArgs{file: p.File, args: append([]string{of.Machine.Name}, of.Args...)}
	// GORACE is set even without -race, so that both builds have the same environment and the same
	// run. The loop may add the process's own GORACE again, but the first entry of a name counts.
	c.env = []string{"GORACE=" + of.Env["GORACE"] + " " + raceOptions}
	for _, name := range slices.Sorted(maps.Keys(of.Env)) {
		c.env = append(c.env, name+"="+of.Env[name])
	}
	needsProcess := p.Debugger != nil || p.CoverDir != ""
	memorySuitsSlot := hasAmpleMemory(of.Machine) && of.Machine.Memory <= slot.MaxMemory
	if p.InSlot && !needsProcess && memorySuitsSlot {
		request := slot.Request{File: c.file, Args: c.args, Env: c.env, Seat: seat, Lineage: of.Lineage(), Owner: ownerOf(of, shared)}
		if g := slot.NewGuest(request); g != nil {
			return slotRuntime{g, shared}
		}
	}
	return &childProcess{execArgs: c, shared: shared, debugger: p.Debugger}
}

// ownerOf returns what a slot needs from the simulated process: the file behind its mappings, and a
// way to abort the run if the guest turns out to need a real process.
func ownerOf(p *machine.Process, shared *native.SharedFile) slot.Owner {
	return slot.Owner{Shared: shared, GiveUp: func() { p.Abort(ErrNeedsProcess) }}
}

// slotRuntime is the guestRuntime of a guest in a slot.
type slotRuntime struct {
	*slot.Guest
	shared *native.SharedFile
}

func (s slotRuntime) open() error { return s.shared.Open() }

func (s slotRuntime) start() ([]byte, error) {
	if !s.Turn() {
		return nil, errors.New("it exited before Go's runtime started")
	}
	return nil, nil
}

func (s slotRuntime) fork(of *machine.Process, shared *native.SharedFile) (guestRuntime, error) {
	return slotRuntime{s.Copy(ownerOf(of, shared)), shared}, shared.Open()
}

func (s slotRuntime) Close() {
	s.Guest.Close()
	closeFiles(&s.shared.FD)
}
