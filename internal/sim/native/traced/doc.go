// Package traced runs unmodified Linux programs on simulated machines, with their threads and subprocesses.
// It needs neither root nor a namespace. Programs are trusted: this is no sandbox.
//
// # Real processes have only memory
//
// Each machine.Process has a real process, and each of its threads a real thread, which ptrace holds still.
// A seccomp filter lets a program manage its anonymous memory, and stops it at each other system call. The
// host answers that call with a handler of package native, or with one of this package. So descriptors, IDs,
// futexes, signals and timers exist only in the host. For the few things that the real kernel must do, such as
// mapping a library, the host lets the guest run a loop of its own; see realCalls.
//
// No program is executed by the real kernel. Each world has one empty process, the template, and execve forks
// it and maps the program into it. So all addresses are the same in each run, even where a container forbids
// turning address randomization off. See layout.go, and preload.go for programs that start often.
// The copies of a world share its template; see copy.go.
//
// # One thread runs at a time
//
// A thread runs from one system call to the next. There, the seed may give the turn to another thread or process;
// see process.Run. A call goes through the steps in thread.go, and its thread may sleep between them. Computing
// takes no virtual time, so nothing happens between two calls: a race that involves no system call stays hidden.
//
// Programs read the simulated clock through their own vDSO, and AT_RANDOM comes from the seed. RDTSC, RDRAND and
// CPUID trap; see instructions.go. A thread that waits in a loop without any call is parked; see spin.go.
//
// # The thread of the host
//
// Linux lets only one thread control a tracee. So the goroutine that runs or closes a world must call
// runtime.LockOSThread before the world first runs, and stay locked until it and its copies are closed.
// If that thread ends, Linux kills all guests.
//
// # Adding a call
//
// Add a row to a table such as processCalls, and a check to testdata/calls, which also runs on Linux. To see what
// a program does, set SIMULATION_CALLS to the name of a file; see Program.Log.
package traced

import "io"

// Program implements machine.Program for unmodified executables. A process executes the file at the
// path Args[0] on its simulated machine. Start it with machine.Command.SeesRealFiles, so that it
// finds the real executable and its libraries.
type Program struct {
	// Log gets a line for each system call, unless it is nil. Two runs of a seed have the same lines.
	Log io.Writer
	// Observer is nil, except in the run for a dump.
	Observer Observer
}
