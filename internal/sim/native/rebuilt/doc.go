// Package rebuilt runs Go programs that were built for native machines. Each simulated process is a real one,
// or runs inside this process; see package slot. Both have the same run.
//
//	alice.Start(&rebuilt.Program{File: file}, machine.Command{Args: []string{"server"}})
//
// A program must be built for guest.NativeTarget. It then has one thread and the runtime of package
// seeded. For a system call, it fills a wire.Header in shared memory, and passes the turn. So
// either the host or one guest runs, never both. A seccomp filter sends the calls of C and of
// assembly the same way.
//
// # One system call
//
// A server calls recvfrom on a blocking socket, in which nothing has arrived yet:
//
//  1. The guest's runtime (nativeCall, in guest/native/overlay) lets the time of a call pass. It may first
//     run other goroutines, as wire.Header.Kinds says. Then it writes the number of the call and its
//     arguments to the header, and passes the turn.
//  2. instance.Run wakes up, and instance.call passes the call to package native. It must wait, so the guest
//     gets wire.DoAgain, and lets this goroutine sleep.
//  3. When all its goroutines wait, the guest calls wire.SysWait. instance.wait then pauses the process,
//     and the world runs other machines and the network.
//  4. Data arrives, and the world resumes the process. wakeCalls finds the socket readable and ends the
//     sleep, so the goroutine repeats its call.
//  5. This time, the call has a result. instance.answer writes it and the time to the header, and gives the
//     turn back.
//
// The sockets of Go's package net do not block. They get EAGAIN in step 2, and the guest's poller passes
// their waits in wire.Header.Waits.
package rebuilt

import (
	"debug/buildinfo"
	"errors"
)

// ErrNeedsProcess aborts a simulation in which a program ran inside this process, in a slot, and
// has done something that only a real process can do. Repeat the run without Program.InSlot.
var ErrNeedsProcess = errors.New("a program has mapped or protected memory in a way that needs a process of its own")

// Program is an executable that was built for native machines. It implements machine.Program.
type Program struct {
	File string
	// CoverDir is the real directory for the coverage of each process, or "".
	CoverDir string
	// Debugger is set if a debugger of this process may follow the program.
	Debugger *Debugger
	// InSlot lets the program run inside this process, if everything else allows that.
	InSlot bool

	build *buildinfo.BuildInfo // read from File on first use
}

// Debugger keeps the real processes of exited programs alive, although they never run again. Delve
// cannot set a breakpoint at a line once a process with that line has exited.
type Debugger struct{ ended []func() }

// Close kills those processes.
func (d *Debugger) Close() {
	for _, kill := range d.ended {
		kill()
	}
}

// RaceError is the exit error of a process that the race detector has stopped.
type RaceError struct{ Report string }

func (e *RaceError) Error() string { return e.Report }
