package process

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"peerlab.example/peerlab/internal/system/disk"
	"peerlab.example/peerlab/internal/system/proctree"
	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/lab"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// Network connects the machines of a run.
type Network interface {
	// Addresses returns the network addresses of a peer. The caller fills in the directories that
	// crew.Addresses also has.
	Addresses(name string) crew.Addresses
	// Command changes a command so that it runs in the network of a peer.
	Command(name string, cmd *exec.Cmd) (*exec.Cmd, error)
	// Dial opens a TCP connection to addr from the machine of a peer.
	Dial(ctx context.Context, name, addr string) (net.Conn, error)
	// Unplug cuts the machine of a peer off from the other peers, and PlugIn ends that. Move gives
	// the peer another address.
	Unplug(name string) error
	PlugIn(name string) error
	Move(name string, to crew.Address) error
}

// Machines are the machines of one run. Each is a directory and some processes on this computer.
type Machines struct {
	job     *lab.Job
	network Network

	closing   chan struct{} // closed by Close
	processes sync.WaitGroup

	copying sync.Mutex
	copied  *suite.Suite // guarded by copying; its Project lists the files that the peers have got

	// Open sets these fields.
	runDir   *runDir
	suiteDir string            // the directory of the suite
	built    map[string]string // the programs that were built, by the path of their source
	// spare has, for each peer, idle helper processes ("keepers") that start its client commands,
	// and kill them if this process dies.
	spare map[string]*proctree.Spare
	data  sync.Map   // the directory of each peer, as a string
	disks disk.Disks // used only if the suite breaks disks
}

// NewMachines returns the machines of a run.
func NewMachines(j *lab.Job, n Network) *Machines {
	return &Machines{
		job: j, copied: j.Suite, network: n, closing: make(chan struct{}),
		built: map[string]string{}, spare: map[string]*proctree.Spare{},
	}
}

// Open makes the directories, and builds the programs that are Go source. It also sets the Rebuild
// function of the job.
func (all *Machines) Open(ctx context.Context, p lab.Plan) (err error) {
	if all.job.Verbose {
		_, _ = fmt.Fprintf(all.job.Out, "coordinator listens on %s\n", p.Bound)
	}
	if all.suiteDir, err = filepath.Abs(filepath.Dir(all.job.Suite.File)); err != nil {
		return fmt.Errorf("the suite's directory: %w", err)
	}
	programs := all.job.Suite.Programs()
	hasExternalPrograms := len(programs) > 0
	if all.runDir, err = newRunDir(hasExternalPrograms); err != nil {
		return err
	}
	for _, name := range all.job.Suite.Peers {
		all.spare[name] = &proctree.Spare{}
		err = cmp.Or(err, all.makePeerDir(name, hasExternalPrograms))
	}
	if err == nil {
		err = all.build(ctx, programs)
	}
	if err != nil {
		return errors.Join(err, all.Close(ctx, false))
	}
	all.job.Rebuild = all.rebuild
	return nil
}

// makePeerDir creates the directory of a peer, on a disk of its own if the suite has disk faults.
// isWorkDir is set if external programs use it as their working directory. That disk then needs a
// real mount.
func (all *Machines) makePeerDir(name string, isWorkDir bool) (err error) {
	dir := all.runDir.peerPath(name, "data")
	switch {
	case !slices.Contains(all.job.Suite.Needs, suite.CanDisk):
	case isWorkDir:
		if dir, err = all.disks.Mount(name, dir); err != nil {
			return fmt.Errorf("disk of %s: %w", name, err)
		}
	default:
		dir = all.disks.Dir(name, dir)
	}
	all.data.Store(name, dir)
	return all.resetPeerDir(name, dir)
}

// Close kills the processes that are left, and deletes the files of the peers.
func (all *Machines) Close(context.Context, bool) error {
	close(all.closing)
	all.processes.Wait()
	for _, spare := range all.spare {
		spare.Close()
	}
	return errors.Join(all.disks.Close(), all.runDir.close())
}

// Machine returns the machine of a peer.
func (all *Machines) Machine(name string) crew.Machine { return &machine{all, name} }

// machine is a directory and its processes.
type machine struct {
	*Machines
	name string
}

// dir returns the directory of the peer, or "" before Open.
func (m *machine) dir() string {
	stored, _ := m.data.Load(m.name)
	dir, _ := stored.(string)
	return dir
}

func (m *machine) Addresses() crew.Addresses {
	at := m.network.Addresses(m.name)
	at.Dir = m.dir()
	at.Memory = m.runDir.peerPath(m.name, "memory") // disk faults never reach it
	at.Logs = m.suiteDir                            // where the command "log on" may write
	at.Local = true
	return at
}

func (m *machine) Exec(_ context.Context, c crew.Command) (crew.Process, error) {
	cmd, err := m.command(c)
	if err != nil {
		return nil, err
	}
	file := cmd.Path
	p, err := m.start(cmd, c)
	if err != nil {
		return nil, proctree.Explain(file, err)
	}
	return p, nil
}

// command returns the OS command for c. An empty c.File means peerlab itself. Programs of the suite
// run in the peer's directory.
func (m *machine) command(c crew.Command) (*exec.Cmd, error) {
	if c.File == "" {
		cmd, err := m.job.Itself(c.Args...)
		if err == nil {
			cmd.Env = append(cmd.Environ(), c.Env...)
		}
		return cmd, err
	}
	if script := m.job.Suite.ScriptCopy(m.name, c.File); script != "" {
		c.File = filepath.Join(m.dir(), script)
	}
	file, err := proctree.Locate(cmp.Or(m.built[c.File], c.File))
	if err != nil {
		return nil, err
	}
	cmd := proctree.Command(file, c.Args...)
	cmd.Dir = m.dir()
	env := proctree.Unbuffered(c.Env)
	cmd.Env = append(cmd.Environ(), env...)
	return cmd, nil
}

func (m *machine) Dial(ctx context.Context, addr string) (net.Conn, error) {
	return m.network.Dial(ctx, m.name, addr)
}

func (m *machine) Unplug() error { return m.network.Unplug(m.name) }
func (m *machine) PlugIn() error { return m.network.PlugIn(m.name) }

func (m *machine) Move(to crew.Address) error { return m.network.Move(m.name, to) }

func (m *machine) SetDisk(state string) error { return m.disks.Set(m.name, state) }

func (*machine) SetClock(time.Duration) error { return errors.ErrUnsupported }

func (m *machine) Wipe() error {
	if slices.Contains(m.job.Suite.Needs, suite.CanDisk) {
		_ = m.disks.Set(m.name, "ok") // fails if the disk is an ordinary one
	}
	return errors.Join(m.resetPeerDir(m.name, m.dir()), os.RemoveAll(m.runDir.peerPath(m.name, "memory")))
}
