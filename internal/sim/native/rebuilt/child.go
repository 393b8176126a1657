//go:build linux && amd64

package rebuilt

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
	"peerlab.example/peerlab/internal/sim/native"
	"peerlab.example/peerlab/internal/sim/native/slot"
	"peerlab.example/peerlab/internal/sim/native/wire"
)

// childProcess runs a guest, a Go program that was built for the simulation, as a real child
// process. The simulator and the guest take turns, so only one of them runs. They exchange system
// calls and results through a header in shared memory, and each ends its turn by writing one byte
// to a pipe. The guest's byte is a NUL. Whatever it prints before Go's runtime starts arrives in
// the same pipe.
type childProcess struct {
	native.Child
	execArgs
	header *wire.Header
	shared *native.SharedFile // begins with the header
	in     [2]int             // the ends of the pipe to the guest
	out    [2]int             // the ends of the pipe from the guest

	confined atomic.Bool // it has its signal handlers and guestFilter; see installFilter
	debugger *Debugger   // nil without a debugger, and for a copy
}

// open makes the pipes and the shared memory.
func (c *childProcess) open() error {
	if err := cmp.Or(unix.Pipe2(c.in[:], unix.O_CLOEXEC), unix.Pipe2(c.out[:], unix.O_CLOEXEC)); err != nil {
		return err
	}
	if err := c.shared.Open(); err != nil {
		return err
	}
	at, err := unix.MmapPtr(c.shared.FD, 0, nil, unsafe.Sizeof(wire.Header{}), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	if err == nil {
		c.header = (*wire.Header)(at)
	}
	return err
}

// guestFiles returns the real files that the guest gets, by its descriptors. Its standard input and
// output are simulated, so the real 0 and 1 are only further copies of the pipe to the host.
func (c *childProcess) guestFiles() []uintptr {
	out := uintptr(c.out[1])
	return []uintptr{0: out, 1: out, wire.OutFD: out, wire.InFD: uintptr(c.in[0]), wire.SharedFD: uintptr(c.shared.FD)}
}

// starterThread returns a channel to the OS thread that starts all guests. They inherit its seccomp
// filter (loaderFilter), and Linux kills them when it exits, which happens only with this process.
var starterThread = sync.OnceValues(func() (chan<- func(), error) {
	slot.Prepare() // it would fail once this thread has its own filter
	jobs, restricted := make(chan func()), make(chan error)
	go func() {
		runtime.LockOSThread()
		restricted <- restrictThread()
		for job := range jobs {
			job()
		}
	}()
	return jobs, <-restricted
})

// start runs a program until its first turn ends. It returns what the program has printed before that.
func (c *childProcess) start() (printed []byte, err error) {
	if os.Getenv("SIMULATION_GUESTS") == "slots" { // so that a test of slots cannot pass with processes
		return nil, errors.New("SIMULATION_GUESTS allows only slots")
	}
	jobs, err := starterThread()
	if err != nil {
		return nil, err
	}
	started := make(chan error)
	jobs <- func() {
		sys := &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL} // Ctrl-C is not for guests
		sys.Cloneflags = c.cloneFlags()
		//nolint:gosec // it is the program under test
		pid, err := syscall.ForkExec(c.file, c.args, &syscall.ProcAttr{Env: c.env, Files: c.guestFiles(), Sys: sys})
		c.SetRealPID(pid)
		started <- err
	}
	if err := <-started; err != nil {
		return nil, err
	}
	closeFiles(&c.in[0], &c.out[1]) // so that a read notices the end of the guest
	for b := make([]byte, 512); !bytes.HasSuffix(printed, []byte{0}); {
		n, err := unix.Read(c.out[0], b)
		if n <= 0 && !errors.Is(err, unix.EINTR) {
			c.Reap()
			return nil, fmt.Errorf("it exited before Go's runtime started: %s", bytes.TrimSpace(printed))
		}
		printed = append(printed, b[:max(n, 0)]...)
	}
	return printed[:len(printed)-1], nil
}

func (c *childProcess) Header() *wire.Header { return c.header }

// Activate implements guestRuntime. A child process never loses its memory or its mapped files.
func (c *childProcess) Activate() (bool, error) { return false, nil }

func (c *childProcess) fork(_ *machine.Process, shared *native.SharedFile) (guestRuntime, error) {
	copied := &childProcess{shared: shared}
	return copied, copied.copyOf(c)
}

// copyOf makes c a copy of a guest that waits for its turn. The original forks, and the new process
// opens its own pipes and shared memory through our /proc/PID/fd.
func (c *childProcess) copyOf(original *childProcess) error {
	if original.RealPID() == 0 {
		return os.ErrProcessDone
	}
	if err := c.open(); err != nil {
		return err
	}
	defer closeFiles(&c.in[0], &c.out[1])
	*c.header = *original.header
	c.confined.Store(true)
	for i, fd := range c.guestFiles() {
		copy(original.header.Paths[i][:], fmt.Sprintf("/proc/%d/fd/%d\x00", os.Getpid(), fd))
	}
	pid := original.runJob(wire.DoFork)
	if pid < 0 {
		return unix.Errno(-pid)
	}
	c.SetRealPID(int(pid))
	// Wait for the copy's first byte. We still hold the pipe's write end, so a read would not
	// notice if the copy exits. So poll for that, too.
	for answer := []unix.PollFd{{Fd: int32(c.out[0]), Events: unix.POLLIN}}; ; {
		if n, _ := unix.Poll(answer, 100); n > 0 && c.await() {
			return nil
		}
		if ended, _ := unix.Wait4(c.RealPID(), nil, unix.WNOHANG, nil); ended > 0 {
			c.SetRealPID(0)
			return errors.New("the copy cannot open its files in /proc")
		}
	}
}

// Turn lets the guest run until its next system call. It returns false if the guest has ended.
func (c *childProcess) Turn() bool {
	return transferByte(unix.SYS_WRITE, c.in[1]) && c.await()
}

func (c *childProcess) await() bool { return transferByte(unix.SYS_READ, c.out[0]) }

// transferByte reads or writes one byte of a pipe. It uses a raw system call, because Go's
// scheduler would otherwise wake another thread during each long turn.
func transferByte(trap uintptr, fd int) bool {
	for b := byte(0); ; {
		if n, _, errno := unix.RawSyscall(trap, uintptr(fd), uintptr(unsafe.Pointer(&b)), 1); errno != unix.EINTR {
			return n == 1
		}
	}
}

// runJob gives a waiting guest a job such as wire.DoFork, lets it run, and returns the job's
// result.
func (c *childProcess) runJob(next uint64) int64 {
	c.header.Next = next
	if !c.Turn() {
		return -int64(unix.ESRCH)
	}
	c.header.Next = wire.DoReturn
	return c.header.Result
}

// RealSyscall makes the guest execute a system call on the real kernel. It implements native.Guest.
// The header may already have the answer to the guest's own call, so it restores that afterwards.
func (c *childProcess) RealSyscall(trap uint64, a args) int64 {
	if c.RealPID() == 0 {
		return native.Status(unix.ESRCH)
	}
	next, arg := c.header.Next, c.header.Arg
	c.header.Trap, c.header.Arg = trap, a
	r := c.runJob(wire.DoKernel)
	c.header.Next, c.header.Arg = next, arg
	return r
}

// Reap kills the process unless it has exited, and returns its status.
func (c *childProcess) Reap() (status unix.WaitStatus) {
	if pid := c.RealPID(); pid != 0 {
		c.SetRealPID(0)
		_ = unix.Kill(pid, unix.SIGKILL)
		for err := error(unix.EINTR); errors.Is(err, unix.EINTR); {
			_, err = unix.Wait4(pid, &status, 0, nil)
		}
	}
	return status
}

func (c *childProcess) Close() {
	c.Reap()
	closeFiles(&c.in[0], &c.in[1], &c.out[0], &c.out[1], &c.shared.FD)
	if c.header != nil {
		_ = unix.MunmapPtr(unsafe.Pointer(c.header), unsafe.Sizeof(wire.Header{}))
	}
}

func closeFiles(all ...*int) {
	for _, fd := range all {
		if *fd > 0 {
			_ = unix.Close(*fd)
		}
		*fd = 0
	}
}

// Stack returns the latest sample of the guest's stack, and requests a new one.
func (c *childProcess) Stack() (stack string) {
	c.IfAlive(func(pid int) {
		if c.confined.Load() { // before that, the signal would kill it
			stack = unix.ByteSliceToString(c.header.Stack[:])
			_ = unix.Kill(pid, wire.StackSignal)
		}
	})
	return strings.TrimSpace(stack)
}
