package proctree

import (
	"encoding/gob"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// A keeper has two sockets to its parent. One carries orders and reports. The other brings the standard
// input and output of each program, just before its order.
const parentFD, filesFD = 3, 4

// order tells a keeper to start a program or, if Path is empty, to signal the current tree.
type order struct {
	Signal Signal

	Path, Dir string
	Args, Env []string
	Mode      Mode
	User      *User
	Stop      int
}

// report is a message of a keeper. One answers each order, and one or two have Done.
type report struct {
	Errno syscall.Errno // why the program did not start
	Done  bool
	Idle  bool   // no process is left, and the keeper waits for the next program
	Text  string // the status if Done is set, or else why a signal failed
}

// keeper is the ancestor of all processes of a tree. It keeps one tree after the other.
type keeper struct {
	orders  chan order
	quit    chan os.Signal
	reports *gob.Encoder

	// These fields belong to the current tree.
	mode  Mode
	stop  func() error  // sends Terminate
	first chan string   // receives the status of the first process
	empty chan struct{} // closed after that, when no process is left
}

// Keep makes this process a keeper, and returns when its parent needs it no more. The process must exit then.
func Keep() error {
	if _, err := unix.GetsockoptInt(parentFD, unix.SOL_SOCKET, unix.SO_TYPE); err != nil {
		return errors.New(KeeperCommand + " is only for the coordinator, which starts it by itself")
	}
	if err := unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0); err != nil {
		return fmt.Errorf("adopt orphans: %w", err)
	}
	runtime.LockOSThread() // Pdeathsig is sent when this thread ends
	syscall.CloseOnExec(parentFD)
	syscall.CloseOnExec(filesFD)
	parent := os.NewFile(parentFD, "parent")
	k := &keeper{orders: make(chan order), quit: make(chan os.Signal, 1), reports: gob.NewEncoder(parent)}
	signal.Notify(k.quit, syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP, syscall.SIGQUIT)
	go k.listen(gob.NewDecoder(parent))
	for {
		select {
		case <-k.quit:
			return nil
		case o := <-k.orders:
			late := o.Path == "" // a signal for the previous tree
			if !late && !k.keep(o) {
				return nil
			}
		}
	}
}

// listen passes on the parent's orders. When the connection ends, it tells the keeper to quit.
func (k *keeper) listen(orders *gob.Decoder) {
	for {
		var o order
		if orders.Decode(&o) != nil {
			k.quit <- syscall.SIGHUP
			return
		}
		k.orders <- o
	}
}

// keep runs a tree. It reports whether the keeper can run another.
func (k *keeper) keep(o order) bool {
	pid, err := o.start()
	errno, _ := errors.AsType[syscall.Errno](err)
	k.report(report{Errno: errno})
	if err != nil {
		return false
	}
	first, _ := os.FindProcess(pid) // never fails on Linux
	defer func() { _ = first.Release() }()
	k.mode, k.stop = o.Mode, o.stopper(first)
	k.first, k.empty = make(chan string, 1), make(chan struct{})
	go k.reap(pid)
	return k.serve()
}

// start starts the first process. Its errors are those of system calls.
func (o order) start() (pid int, err error) {
	files, err := receiveFiles()
	if err != nil {
		return 0, err
	}
	defer func() {
		for _, fd := range files {
			_ = syscall.Close(fd) // so the pipes end with the program
		}
	}()
	user := o.User.credential()
	attr := &syscall.ProcAttr{
		Dir: o.Dir, Env: o.Env,
		// In a group of its own, "kill 0" in a script does not reach the keeper.
		Sys: &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL, Credential: user},
	}
	for _, fd := range files {
		attr.Files = append(attr.Files, uintptr(fd))
		if user != nil {
			err = errors.Join(err, givePipe(fd, o.User.ID))
		}
	}
	if err != nil {
		return 0, err
	}
	return syscall.ForkExec(o.Path, o.Args, attr) //nolint:gosec // the program that the coordinator names
}

// givePipe lets a user open a pipe again, under a name such as /dev/stdout. It leaves other files alone.
func givePipe(fd, user int) error {
	var stat syscall.Stat_t
	if err := syscall.Fstat(fd, &stat); err != nil || stat.Mode&syscall.S_IFMT != syscall.S_IFIFO {
		return err
	}
	return syscall.Fchown(fd, user, -1)
}

//nolint:gosec // IDs have 32 bits
func (u *User) credential() *syscall.Credential {
	if u == nil {
		return nil
	}
	c := &syscall.Credential{Uid: uint32(u.ID), Gid: uint32(u.Group)}
	for _, id := range u.Groups {
		c.Groups = append(c.Groups, uint32(id))
	}
	return c
}

// stopper returns the function that asks a tree to end. first is its first process.
func (o order) stopper(first *os.Process) func() error {
	if o.Stop == 0 {
		return func() error { return signalAll(Terminate) }
	}
	return func() error {
		if err := first.Signal(syscall.Signal(o.Stop)); !errors.Is(err, os.ErrProcessDone) {
			return err
		}
		return nil
	}
}

func (k *keeper) report(r report) {
	_ = k.reports.Encode(r) // if the parent has ended, the reader notices it
}

// reap waits for all children, the adopted ones included.
func (k *keeper) reap(first int) {
	defer close(k.empty)
	for {
		var status syscall.WaitStatus
		switch pid, err := syscall.Wait4(-1, &status, syscall.WALL, nil); {
		case errors.Is(err, syscall.ECHILD):
			return
		case pid == first:
			first = 0 // another process may get its ID
			k.first <- describe(status)
		}
	}
}

// describe words a failure as package os does.
func describe(s syscall.WaitStatus) string {
	switch {
	case s.CoreDump():
		return fmt.Sprintf("signal: %v (core dumped)", s.Signal())
	case s.Signaled():
		return fmt.Sprintf("signal: %v", s.Signal())
	case s.ExitStatus() != 0:
		return fmt.Sprintf("exit status %d", s.ExitStatus())
	}
	return ""
}

// serve passes on signals until the tree has ended. It reports whether the keeper can run another.
func (k *keeper) serve() bool {
	var status string
	var empty <-chan struct{} // nil until the status is known
	terminated, stays := false, true
	for {
		var err error // of kill
		select {
		case o := <-k.orders:
			switch s := o.Signal; s {
			case Terminate:
				terminated = true
				k.answer(k.stop())
			case Kill:
				err = k.kill()
				k.answer(err)
			default:
				k.answer(signalAll(s))
			}
		case <-k.quit:
			err, stays = k.kill(), false
		case status = <-k.first:
			empty = k.empty
			if k.mode == Client {
				k.report(report{Done: true, Text: status})
			} else if k.mode == Foreground || status != "" && !terminated {
				err = k.kill()
			}
		case <-empty:
			k.report(report{Done: true, Idle: stays, Text: status}) // the parent ignores a second status
			return stays
		}
		if err != nil {
			k.report(report{Done: true, Text: err.Error()})
			return false
		}
	}
}

func (k *keeper) answer(err error) {
	if err != nil {
		k.report(report{Text: err.Error()})
	} else {
		k.report(report{})
	}
}

// kill kills processes until none is left. It gives up if it lacks the right to kill one.
func (k *keeper) kill() error {
	for wait := time.Millisecond; ; wait = min(2*wait, time.Second) {
		err := signalAll(Kill)
		select {
		case <-k.empty:
			return nil
		case <-time.After(wait):
		}
		if err != nil && wait == time.Second {
			return err
		}
	}
}

// signalAll sends a signal to all descendants of this process.
func signalAll(s Signal) error {
	if s == Freeze {
		return freezeAll()
	}
	all, err := descendants()
	if s == Thaw {
		slices.Reverse(all) // children first, so that no parent sees a stopped child
	}
	return errors.Join(err, signalEach(all, s))
}

// freezeAll stops all descendants. They may start others meanwhile, so it looks again until it finds
// only those that it has seen stopped.
func freezeAll() error {
	var frozen []process
	return untilStopped(func() (bool, error) {
		all, err := descendants()
		if err != nil || frozen != nil && slices.Equal(all, frozen) {
			return true, err
		}
		err = signalEach(all, Freeze)
		frozen = nil
		if !slices.ContainsFunc(all, func(p process) bool { return !stopped(p.pid) }) {
			frozen = all
		}
		return len(all) == 0, err
	})
}
