package keeper

import (
	"errors"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"syscall"
	"time"
)

// keeper is a helper process that starts a program for its parent, and stays the ancestor of all
// processes that the program starts, which are called a tree. As a subreaper, it adopts their
// orphans, so it can signal or kill all of them. The parent sends it Orders, and gets Reports. When
// a tree has ended, the keeper can run another.
type keeper struct {
	parent      *os.File
	orders      chan Order
	quit, ended chan os.Signal // quit receives requests to exit, and ended SIGCHLD

	// These fields belong to the current tree.
	order  Order
	leader process       // the first process
	first  chan string   // receives the status of the first process
	empty  chan struct{} // closed after that, when no process is left
}

// init turns this program into a keeper if Command is its only argument. It runs on the main
// thread, which never ends. That matters, because Pdeathsig is sent when the thread that has
// started a program ends.
func init() {
	if len(os.Args) != 2 || os.Args[1] != Command {
		return
	}
	if err := run(); err != nil {
		_, _ = os.Stderr.WriteString("error: " + err.Error() + "\n")
		syscall.Exit(1)
	}
	syscall.Exit(0) // with the race detector, os.Exit would wait for a second
}

// run returns when the parent needs the keeper no more.
func run() error {
	const setChildSubreaper = 36 // see prctl(2)
	if _, err := syscall.GetsockoptInt(parentFD, syscall.SOL_SOCKET, syscall.SO_TYPE); err != nil {
		return errors.New(Command + " is an internal command that only the coordinator runs")
	}
	if _, _, errno := syscall.RawSyscall(syscall.SYS_PRCTL, setChildSubreaper, 1, 0); errno != 0 {
		return os.NewSyscallError("adopt orphans", errno)
	}
	syscall.CloseOnExec(parentFD)
	syscall.CloseOnExec(filesFD)
	k := &keeper{
		parent: os.NewFile(parentFD, "parent"), orders: make(chan Order), quit: make(chan os.Signal, 1), ended: make(chan os.Signal, 1),
	}
	signal.Notify(k.quit, syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP, syscall.SIGQUIT)
	signal.Notify(k.ended, syscall.SIGCHLD)
	go k.listen()
	for {
		select {
		case <-k.quit:
			return nil
		case o := <-k.orders:
			stale := o.Path == "" // a signal for the previous tree
			if !stale && !k.runTree(o) {
				return nil
			}
		}
	}
}

// listen passes on the parent's orders. When the connection ends, it tells the keeper to quit.
func (k *keeper) listen() {
	for {
		o, err := receiveOrder(k.parent)
		if err != nil {
			k.quit <- syscall.SIGHUP
			return
		}
		k.orders <- o
	}
}

// runTree runs a tree. It reports whether the keeper can run another.
func (k *keeper) runTree(o Order) bool {
	pid, err := o.start()
	errno, _ := errors.AsType[syscall.Errno](err)
	k.report(Report{Errno: errno})
	if err != nil {
		return false
	}
	started, _ := readStat(strconv.Itoa(pid)) // it exists until reap has waited for it
	k.order, k.leader = o, process{pid, started.started}
	k.first, k.empty = make(chan string, 1), make(chan struct{})
	go k.reap(pid)
	return k.serve()
}

// start starts the first process. Its errors are those of system calls.
func (o Order) start() (pid int, err error) {
	files, err := receiveFiles()
	if err != nil {
		return 0, err
	}
	defer func() {
		for _, fd := range files {
			_ = syscall.Close(fd) // so the pipes end with the program
		}
	}()
	user := credential(o.User)
	attr := &syscall.ProcAttr{
		Dir: o.Dir, Env: o.Env,
		// In a group of its own, "kill 0" in a script does not reach the keeper.
		Sys: &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL, Credential: user},
	}
	for _, fd := range files {
		attr.Files = append(attr.Files, uintptr(fd))
		if user != nil {
			err = errors.Join(err, givePipe(fd, o.User[0]))
		}
	}
	if err != nil {
		return 0, err
	}
	return syscall.ForkExec(o.Path, o.Args, attr) //nolint:gosec // the program that the coordinator names
}

// givePipe makes a user the owner of a pipe, so that a program of that user can open it again,
// under a name such as /dev/stdout. It leaves other files alone.
func givePipe(fd, user int) error {
	var stat syscall.Stat_t
	if err := syscall.Fstat(fd, &stat); err != nil || stat.Mode&syscall.S_IFMT != syscall.S_IFIFO {
		return err
	}
	return syscall.Fchown(fd, user, -1)
}

//nolint:gosec // IDs have 32 bits
func credential(ids []int) *syscall.Credential {
	if len(ids) < 2 {
		return nil
	}
	user, group, furtherGroups := ids[0], ids[1], ids[2:]
	c := &syscall.Credential{Uid: uint32(user), Gid: uint32(group)}
	for _, id := range furtherGroups {
		c.Groups = append(c.Groups, uint32(id))
	}
	return c
}

// stop asks the tree to end.
func (k *keeper) stop() error {
	if k.order.Stop == 0 {
		return signalAll(syscall.SIGTERM)
	}
	return signalEach([]process{k.leader}, k.order.Stop)
}

func (k *keeper) report(r Report) {
	_ = r.send(k.parent) // if the parent has ended, the reader notices it
}

// reap waits for all children, the adopted ones included, and sends the status of the first process
// to k.first. It polls after each SIGCHLD, because blocking in wait4 would take another thread.
func (k *keeper) reap(first int) {
	defer close(k.empty)
	for {
		var status syscall.WaitStatus
		switch pid, err := syscall.Wait4(-1, &status, syscall.WALL|syscall.WNOHANG, nil); {
		case errors.Is(err, syscall.ECHILD):
			return
		case pid == 0: // no child has exited yet
			<-k.ended
		case pid == first:
			first = 0 // another process may get its ID
			k.first <- describe(status)
		}
	}
}

// describe formats a failed exit status as package os does.
func describe(s syscall.WaitStatus) string {
	switch {
	case s.CoreDump():
		return "signal: " + s.Signal().String() + " (core dumped)"
	case s.Signaled():
		return "signal: " + s.Signal().String()
	case s.ExitStatus() != 0:
		return "exit status " + strconv.Itoa(s.ExitStatus())
	}
	return ""
}

// serve passes on signals until the tree has ended. It reports whether the keeper can run another.
func (k *keeper) serve() bool {
	var status string
	var empty <-chan struct{} // nil until the status is known
	terminated, reusable := false, true
	for {
		var err error // of kill
		select {
		case o := <-k.orders:
			switch s := o.Signal; s {
			case syscall.SIGTERM:
				terminated = true
				k.answer(k.stop())
			case syscall.SIGKILL:
				err = k.kill()
				k.answer(err)
			default:
				k.answer(signalAll(s))
			}
		case <-k.quit:
			err, reusable = k.kill(), false
		case status = <-k.first:
			empty = k.empty
			// The first process has exited. A client is done now, even if it has left processes
			// behind. A daemon's descendants keep running, unless it failed without being asked to
			// stop. Otherwise the rest of the tree is killed.
			if k.order.Client {
				k.report(Report{Done: true, Text: status})
			} else if crashed := status != "" && !terminated; crashed || !k.order.Daemon {
				err = k.kill()
			}
		case <-empty:
			k.report(Report{Done: true, Idle: reusable, Text: status}) // the parent ignores a second status
			return reusable
		}
		if err != nil {
			k.report(Report{Done: true, Text: err.Error()})
			return false
		}
	}
}

func (k *keeper) answer(err error) {
	if err != nil {
		k.report(Report{Text: err.Error()})
	} else {
		k.report(Report{})
	}
}

// kill kills processes until none is left. It gives up if it lacks the right to kill one.
func (k *keeper) kill() error {
	for wait := time.Millisecond; ; wait = min(2*wait, time.Second) {
		err := signalAll(syscall.SIGKILL)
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
func signalAll(s syscall.Signal) error {
	if s == syscall.SIGSTOP {
		return freezeAll()
	}
	all, err := descendants()
	if s == syscall.SIGCONT {
		slices.Reverse(all) // children first, so that no parent sees a stopped child
	}
	return errors.Join(err, signalEach(all, s))
}

// freezeAll stops all descendants. They may start others meanwhile, so it looks again until it finds
// only those that it has seen stopped.
func freezeAll() error {
	var frozen []process
	return UntilStopped(func() (bool, error) {
		all, err := descendants()
		if err != nil || frozen != nil && slices.Equal(all, frozen) {
			return true, err
		}
		err = signalEach(all, syscall.SIGSTOP)
		frozen = nil
		if !slices.ContainsFunc(all, func(p process) bool { return !Stopped(p.pid) }) {
			frozen = all
		}
		return len(all) == 0, err
	})
}
