package proctree

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"strconv"
	"sync"
	"syscall"
	"time"

	"peerlab.example/peerlab/internal/system/keeper"
)

// On Linux, a program can run below a keeper: a helper process that starts it, adopts its orphans,
// and signals the whole tree of its descendants. This process sends the keeper orders, and reads
// its reports. Without a keeper, the tree is just a process group.

func (t *Tree) start(cmd *exec.Cmd, opt Options) error {
	if opt.Itself != nil && hasProc() { // a keeper is this program itself, started again
		return t.startKept(cmd, opt)
	}
	cmd, err := opt.enter(cmd)
	if err != nil {
		return err
	}
	ownGroup(cmd)
	cmd.SysProcAttr.Pdeathsig = syscall.SIGKILL
	if err := t.startGroup(cmd); err != nil {
		return err
	}
	t.root = cmd.Process.Pid
	t.send = func(s Signal) error {
		if err := signalGroup(cmd.Process, s); err != nil || s != Freeze {
			return err
		}
		return keeper.UntilStopped(func() (bool, error) { return keeper.Stopped(cmd.Process.Pid), nil })
	}
	return nil
}

// hasProc reports whether /proc exists and uses the same process IDs as this process.
func hasProc() bool {
	self, err := os.Readlink("/proc/self")
	return err == nil && self == strconv.Itoa(os.Getpid())
}

// keptTree is a tree below a keeper.
type keptTree struct {
	keeper  *link
	answers chan string // for each signal, the text of its error; closed when the tree is gone
	outputs []*os.File
	copying sync.WaitGroup

	mu   sync.Mutex // held from a signal until its answer
	gone bool       // guarded by mu; the keeper may have another tree by now
}

// startKept lets a keeper start the program.
func (t *Tree) startKept(cmd *exec.Cmd, opt Options) error {
	k := &keptTree{answers: make(chan string, 1)}
	if err := k.connect(cmd, opt); err != nil {
		k.closeOutputs()
		return fmt.Errorf("start a keeper for %s: %v", cmd.Path, err) //nolint:errorlint // not an error of the program
	}
	var r keeper.Report
	err := opt.order(cmd).Send(k.keeper.conn)
	if err == nil {
		r, err = keeper.ReceiveReport(k.keeper.conn)
	}
	if err != nil || r.Errno != 0 {
		status := k.keeper.close()
		k.closeOutputs()
		if err != nil {
			return fmt.Errorf("the keeper for %s ended at its start: %s", cmd.Path, cmp.Or(status, err.Error()))
		}
		return &fs.PathError{Op: "fork/exec", Path: cmd.Path, Err: r.Errno}
	}
	t.send, t.root, t.kept = k.send, k.keeper.cmd.Process.Pid, true
	go k.watch(t, opt.Spare) // runs until the tree is gone
	return nil
}

// order returns the order to start a program.
func (o Options) order(cmd *exec.Cmd) keeper.Order {
	order := keeper.Order{
		Path: cmd.Path, Dir: cmd.Dir, Args: cmd.Args, Env: cmd.Environ(),
		Daemon: o.Mode == Daemon, Client: o.Mode == Client, Stop: syscall.Signal(o.Stop),
	}
	if u := o.User; u != nil {
		order.User = append([]int{u.ID, u.Group}, u.Groups...)
	}
	return order
}

// connect finds a keeper, and gives it the standard input and output of the program.
func (k *keptTree) connect(program *exec.Cmd, opt Options) (err error) {
	stdin, ok := program.Stdin.(*os.File)
	if !ok {
		if stdin, err = os.Open(os.DevNull); err != nil {
			return err
		}
		defer func() { _ = stdin.Close() }()
	}
	stdout, err := k.output(program.Stdout)
	if err != nil {
		return err
	}
	defer func() { _ = stdout.Close() }()
	stderr := stdout // one pipe keeps the order of the lines
	if program.Stderr != program.Stdout {
		if stderr, err = k.output(program.Stderr); err != nil {
			return err
		}
		defer func() { _ = stderr.Close() }()
	}
	k.keeper, err = findKeeper(opt, []*os.File{stdin, stdout, stderr})
	return err
}

// output returns a pipe whose data is copied to w. Package exec is not used for this, because it
// would copy until the keeper has exited, and in the mode Client, the output must be complete when
// the first process exits.
func (k *keptTree) output(w io.Writer) (*os.File, error) {
	r, pipe, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	k.outputs = append(k.outputs, r)
	k.copying.Go(func() {
		_, _ = io.Copy(cmp.Or(w, io.Discard), r) // the program learns of an error from the closed pipe
		_ = r.Close()
	})
	return pipe, nil
}

// closeOutputs waits until the rest of the output has been copied.
func (k *keptTree) closeOutputs() {
	for _, r := range k.outputs {
		_ = r.SetReadDeadline(time.Now().Add(outputDelay)) // fails if all has been read
	}
	k.copying.Wait()
}

// watch reads the reports of the keeper until the tree is gone. A report with Done has the
// program's status, and the first one closes t.done. Any other answers a signal. The reports end
// with one that has Idle, and then spare gets the keeper for another program, or else with the
// keeper's exit. Then t.gone is closed.
func (k *keptTree) watch(t *Tree, spare *Spare) {
	// finishing waits for the output in the background, so that signals are still answered.
	var finishing sync.WaitGroup
	var once sync.Once
	finish := func(status string) {
		once.Do(func() {
			t.status = status
			finishing.Go(func() { k.closeOutputs(); close(t.done) })
		})
	}
	idle := false
	for !idle {
		r, err := keeper.ReceiveReport(k.keeper.conn)
		if err != nil {
			break
		}
		idle = r.Idle
		if r.Done {
			finish(r.Text)
		} else {
			k.answers <- r.Text
		}
	}
	close(k.answers)
	k.mu.Lock()
	k.gone = true
	k.mu.Unlock()
	if idle {
		spare.put(k.keeper)
	} else {
		finish("its keeper ended: " + k.keeper.close()) // counts only if the keeper has not reported the end
	}
	finishing.Wait()
	close(t.gone)
}

// send orders the keeper to signal the tree, and waits for its answer.
func (k *keptTree) send(s Signal) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.gone || (keeper.Order{Signal: signals[s]}).Send(k.keeper.conn) != nil {
		return os.ErrProcessDone
	}
	switch text, ok := <-k.answers; {
	case !ok:
		return os.ErrProcessDone
	case text != "":
		return errors.New(text)
	}
	return nil
}
