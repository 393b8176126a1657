// Package proctree starts a program, and signals it together with all processes that it starts.
//
// A process group is not enough for that, because a server leaves its group when it goes into the
// background. So on Linux, the program runs below a keeper: a second process of this program, which
// adopts orphans, signals its descendants, and kills them when its parent has ended. Without a
// keeper, a tree is a process group on Unix, and a single process elsewhere.
package proctree

import (
	"os"
	"os/exec"
	"time"
)

// outputDelay is how long the output is read after the end. Other processes may keep it open.
const outputDelay = time.Second

// Mode says when a tree is done. Without a keeper, every mode works like Foreground.
type Mode int

// The modes.
const (
	// Foreground is done when the first process has ended. The others are killed before Done is
	// closed.
	Foreground Mode = iota
	// Daemon is done when the last process has ended. If the first one fails before Terminate was
	// sent, the others are killed.
	Daemon
	// Client is done when the first process has ended. The others run on.
	Client
)

// Signal is what can happen to a tree.
type Signal int

// The signals.
const (
	Terminate Signal = iota // asks all processes to end
	Kill                    // ends them without warning
	Freeze                  // pauses them
	Thaw                    // lets them go on
)

// Options say how to start a tree.
type Options struct {
	Mode Mode
	// Itself returns a command that runs this executable, which then acts as the keeper. If it is
	// nil, there is no keeper. That is enough for a program whose children stay in its process
	// group.
	Itself func(args ...string) (*exec.Cmd, error)
	// User is the user that runs the program, or nil for the current one. Another user needs root
	// and a keeper.
	User *User
	// Stop, unless it is 0, is the signal that Terminate sends instead of SIGTERM, and only to the
	// first process. It needs a keeper.
	Stop int
	// Enter may be nil. It changes a command so that it runs in another place, such as a namespace.
	Enter func(*exec.Cmd) (*exec.Cmd, error)
	// Spare, unless it is nil, keeps idle keepers for reuse. Trees that share it must have the same
	// Enter.
	Spare *Spare
}

func (o Options) enter(cmd *exec.Cmd) (*exec.Cmd, error) {
	if o.Enter == nil {
		return cmd, nil
	}
	return o.Enter(cmd)
}

// User has the IDs of a user and its groups.
type User struct {
	ID, Group int
	Groups    []int
}

// Tree is a started program with its descendants. It is safe for concurrent use.
type Tree struct {
	send       func(Signal) error
	done, gone chan struct{}
	status     string // valid when done is closed
	root       int    // the ID of the keeper, or else of the first process
	kept       bool   // whether there is a keeper
}

// Start starts a program. The caller must not use cmd afterwards. Its standard input must be nil or
// a file. On Linux, the tree ends when this process ends, even if this process is killed.
func Start(cmd *exec.Cmd, opt Options) (*Tree, error) {
	if cmd.Err != nil {
		return nil, cmd.Err
	}
	t := &Tree{done: make(chan struct{}), gone: make(chan struct{})}
	if err := t.start(cmd, opt); err != nil {
		return nil, err
	}
	return t, nil
}

// Done is closed when the tree is done as its Mode says, and its output has been written.
func (t *Tree) Done() <-chan struct{} { return t.done }

// Gone is closed after Done, when no process is left.
func (t *Tree) Gone() <-chan struct{} { return t.gone }

// Status returns how the first process failed, such as "exit status 2", or "". Call it after Done.
func (t *Tree) Status() string { return t.status }

// Signal sends a signal to all processes. On Linux, Freeze returns when they have stopped. If no
// process is left, Signal returns os.ErrProcessDone.
func (t *Tree) Signal(s Signal) error {
	select {
	case <-t.gone: // another process may have the same ID by now
		return os.ErrProcessDone
	default:
		return t.send(s)
	}
}

// Close kills all processes that are left, and waits for them.
func (t *Tree) Close() {
	_ = t.Signal(Kill) // fails if they have ended
	<-t.gone
}

// Unbuffered returns an environment in which Python writes each line at once. Otherwise, its lines
// would arrive late and together. The variables of env win.
func Unbuffered(env []string) []string { return append([]string{"PYTHONUNBUFFERED=1"}, env...) }
