package traced

import (
	"os"
	"time"

	"peerlab.example/peerlab/internal/sim/machine"
)

// Observer collects evidence about processes, for a dump.
type Observer interface {
	// Called gets a system call of a thread, or the end of its process, in the format of strace.
	Called(p *machine.Process, thread int32, text string)
	// Crashed is called while the Instance of p is still a Dumpable. signal is one that leaves a
	// core file on Linux, or "" if p has exited with a code other than 0.
	Crashed(p *machine.Process, signal string)
	// StopsLoop is called regularly with the CPU time that a thread has used since its latest system
	// call. If it returns true, the process pauses there, and its world must not run again.
	StopsLoop(p *machine.Process, cpuTime time.Duration) bool
}

// Dumpable is the machine.Instance of an unmodified program with an Observer. Only the goroutine
// that runs the world may use it.
type Dumpable interface {
	// WriteCore fills an empty file with a core that has at most limit bytes of data. That can make
	// memory resident, so the process must not run again.
	WriteCore(f *os.File, limit int64) (CoreInfo, error)
	// LogUnfinished passes the calls in which threads wait to Observer.Called.
	LogUnfinished()
}

// CoreInfo has what a debugger needs besides a core file.
type CoreInfo struct {
	// Name is the last element of its first argument.
	Name string
	// Executable is a path on the machine. RealExecutable is "" if only that machine has the file.
	Executable, RealExecutable string
	// LibraryDirs are the real directories of mapped files that have other paths on the machine.
	LibraryDirs []string
	// SimulatedDirs are the directories on the machine's own disk from which it has mapped code.
	SimulatedDirs []string
	// Busy is the virtual time that the system calls of the process have taken.
	Busy time.Duration
	// Cut is the number of bytes of address space that the core lacks because of limits.
	Cut uint64
}
