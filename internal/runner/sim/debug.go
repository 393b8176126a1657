package sim

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"peerlab.example/peerlab/internal/runner"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/delve"
	"peerlab.example/peerlab/internal/sim/guest"
	"peerlab.example/peerlab/internal/sim/native"
	"peerlab.example/peerlab/internal/sim/seeded"
	"peerlab.example/peerlab/internal/testcoord/lab"
)

// Debugger runs a simulation of --fast under Delve, the Go debugger. Delve starts a worker: a build
// of peerlab that reads the suite and the seed from a task file, and simulates that one run.
type Debugger struct {
	Simulator
	// Listen is the address for an editor, or "" for Delve's own prompt.
	Listen string
}

// NewDebugger returns a debugger. The caller must then register the flag --latency with
// LatencyFlag.
func NewDebugger() *Debugger {
	return &Debugger{Simulator: Simulator{Fast: true, sources: guest.Sources{}}}
}

// Command returns the command that runs a job under Delve, in the terminal of this process. It
// keeps its files in dir. Call Close after use.
func (d *Debugger) Command(ctx context.Context, j *lab.Job, dir string) (*exec.Cmd, error) {
	if d.RunsUnmodified(j.Suite) {
		const text = `%s mixes Go source with unmodified programs, which Delve cannot follow; use "run --fast --dump DIR"`
		return nil, &runner.UsageError{Err: fmt.Errorf(text, j.Suite.File)}
	}
	if d.FallsBack(j.Suite) {
		const text = `%s runs as WebAssembly, which a debugger cannot follow (%w); see the peers' output with "run --fast --logs DIR"`
		return nil, &runner.UsageError{Err: fmt.Errorf(text, j.Suite.File, native.Check())}
	}
	dlv, err := exec.LookPath("dlv")
	if err != nil {
		const advice = "dlv is not in PATH; install Delve: go install github.com/go-delve/delve/cmd/dlv@latest"
		return nil, &runner.UsageError{Err: errors.New(advice)}
	}
	spec := d.Spec(j.Setup, j.Suite)
	spec.Seed = j.Seed
	task := &delve.Task{Task: sim.Task{Spec: spec, Peers: j.Suite.Peers}, Suite: j.Suite.Name, File: j.Suite.File}
	worker, err := d.build(ctx, j.Setup, task)
	if err != nil {
		return nil, err
	}
	file := filepath.Join(dir, "task")
	if err := task.Write(file); err != nil {
		return nil, err
	}
	cmd, err := j.Itself("coordinator", sim.DebugWorker, file)
	if err != nil {
		return nil, err
	}
	mode := []string{"--allow-non-terminal-interactive"}
	if d.Listen != "" {
		mode = []string{"--headless", "--listen", d.Listen}
	}
	// Turn "peerlab ARGS" into "dlv exec MODE WORKER -- ARGS".
	cmd.Path, cmd.Args = dlv, slices.Concat([]string{dlv, "exec"}, mode, []string{worker, "--"}, cmd.Args[1:])
	cmd.Env = append(cmd.Environ(), utcEnv, raceOptions(), "TMPDIR="+dir) // Delve may kill the worker before it cleans up
	cmd.Env = append(cmd.Env, executableEnv(), seeded.DateEnv(spec.Date))
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	if spec.Engine != sim.NativeMachines {
		return cmd, nil
	}
	if d.Listen != "" {
		j.Say(`Ctrl-C stops Delve; to find the sources, VS Code needs "substitutePath": %s`, d.sources.JSON())
	}
	return cmd, delve.Follow(cmd, d.Listen != "", dir, d.sources.JSON())
}

// build builds the worker, and returns its path. If the peers run on native machines (simulated
// machines that run Linux programs), it also adds the peers' program, the guest, to the task.
func (d *Debugger) build(ctx context.Context, setup *lab.Setup, task *delve.Task) (worker string, err error) {
	if task.Spec.Engine != sim.NativeMachines {
		if d.worker, err = d.buildWorker(ctx, setup, true); err != nil {
			return "", fmt.Errorf("build the worker for the debugger: %w", err)
		}
		return d.worker.File, nil
	}
	if err := d.Prepare(ctx, setup, task.Spec); err != nil {
		return "", err
	}
	g := d.workersOf(task.Spec).guest
	task.Guest, task.Compiled = g.File, g.Compiled
	return g.Host, nil
}
