// Package native is the engine that runs programs for linux/amd64 on simulated machines. Each simulated
// process is a real one, and package machine is its kernel.
//
//	alice.Start(&native.Program{File: file}, machine.Command{Args: []string{"server"}})
//
// A program must be built for guest.NativeTarget. It then has one thread and the runtime of package
// seeded. For a system call, it fills a wire.Header in shared memory, and passes the turn through a pipe.
// So either the host or one guest runs, never both. A seccomp filter sends the calls of C and of
// assembly the same way.
//
// To add a system call, give it a row in a table such as fileCalls. That needs no new build of guests.
package native

// Program implements machine.Program.
type Program struct {
	File string
	// CoverDir is the real directory for the coverage of each process, or "".
	CoverDir string
	// Debugger is set if a debugger of this process may follow the program.
	Debugger *Debugger
}

// Debugger keeps the real processes of ended guests, which never get another turn. Delve cannot set a
// breakpoint at a line once a process with that line has exited.
type Debugger struct{ ended []func() }

// Close kills those processes.
func (d *Debugger) Close() {
	for _, kill := range d.ended {
		kill()
	}
}

// RaceError is machine.Process.Exit after a data race.
type RaceError struct{ Report string }

func (e *RaceError) Error() string { return e.Report }
