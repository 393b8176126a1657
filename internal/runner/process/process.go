package process

import (
	"context"
	"errors"
	"io"
	"os"
	"os/exec"

	"peerlab.example/peerlab/internal/runner"
	"peerlab.example/peerlab/internal/system/proctree"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

var (
	modes = map[crew.Role]proctree.Mode{
		crew.Foreground: proctree.Foreground, crew.Daemon: proctree.Daemon, crew.Client: proctree.Client,
	}
	signals = map[crew.Signal]proctree.Signal{
		crew.Terminate: proctree.Terminate, crew.Kill: proctree.Kill, crew.Freeze: proctree.Freeze, crew.Thaw: proctree.Thaw,
	}
)

// start starts a process, which ends with the run at the latest.
func (m *machine) start(cmd *exec.Cmd, c crew.Command) (*process, error) {
	out, err := runner.OpenOutput(m.job, m.name, c)
	if err != nil {
		return nil, err
	}
	tree, err := m.startTree(cmd, c, out)
	if err != nil {
		out.Close()
		return nil, err
	}
	m.processes.Go(func() {
		select {
		case <-tree.Gone():
		case <-m.closing:
			tree.Close()
		}
		out.Close()
	})
	return &process{tree, out}, nil
}

// startTree starts a process, and tracks all its descendants. Its output goes to out. Its standard
// output goes elsewhere if c has a writer for that: c.Stdout, or the result of c.Connect, which
// also gets the standard input.
func (m *machine) startTree(cmd *exec.Cmd, c crew.Command, out io.Writer) (*proctree.Tree, error) {
	cmd.Stdout, cmd.Stderr = c.Stdout, out
	if c.Connect != nil {
		r, w, err := os.Pipe()
		if err != nil {
			return nil, err
		}
		defer func() { _ = r.Close() }()
		cmd.Stdin, cmd.Stdout = r, c.Connect(proctree.NewStdin(w))
	}
	if cmd.Stdout == nil {
		cmd.Stdout = out
	}
	if c.Stderr != nil {
		cmd.Stderr = io.MultiWriter(out, c.Stderr)
	}
	opt := proctree.Options{Mode: modes[c.Role]}
	opt.Enter = func(cmd *exec.Cmd) (*exec.Cmd, error) { return m.network.Command(m.name, cmd) }
	if c.Role == crew.Client {
		opt.Spare = m.spare[m.name]
	}
	// An external program is started by a keeper, a helper process that tracks its descendants.
	// peerlab itself (c.File is "") needs none, because it stays in its process group, and starts
	// faster without one.
	if c.File != "" {
		opt.Itself = m.job.Itself
	}
	return proctree.Start(cmd, opt)
}

// process is a started program with the last lines of its output.
type process struct {
	*proctree.Tree
	*runner.Output
}

func (p *process) Signal(s crew.Signal) error { return p.Tree.Signal(signals[s]) }

// Read implements crew.Gauged. It returns the number of open sockets, or the memory in use.
func (p *process) Read(_ context.Context, g crew.Gauge) (uint64, error) {
	switch g {
	case crew.Sockets:
		return p.Sockets()
	case crew.Memory:
		return p.Memory()
	}
	return 0, errors.ErrUnsupported
}
