package sim

import (
	"bytes"
	"cmp"
	"context"
	"encoding/gob"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/report/terminal"
	"peerlab.example/peerlab/internal/runner"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/fast"
	"peerlab.example/peerlab/internal/sim/seeded"
	"peerlab.example/peerlab/internal/testcoord/lab"
)

// debugged is the file that tells a worker under a debugger what to run.
type debugged struct {
	Task        sim.Task
	Suite, File string
}

// Debugger runs fast simulations under Delve.
type Debugger struct {
	Simulator
	// Listen is the address for an editor, or "" for Delve's own prompt.
	Listen string
}

// NewDebugger returns a debugger. Call its LatencyFlag next.
func NewDebugger() *Debugger { return &Debugger{Simulator: Simulator{fast: true}} }

// Command returns the command that runs a job under Delve. It keeps its files in dir. Call Close after use.
func (d *Debugger) Command(ctx context.Context, j *lab.Job, dir string) (*exec.Cmd, error) {
	dlv, err := exec.LookPath("dlv")
	if err != nil {
		const advice = "there is no dlv in PATH; install Delve: go install github.com/go-delve/delve/cmd/dlv@latest"
		return nil, &runner.UsageError{Err: errors.New(advice)}
	}
	if d.worker, err = d.buildWorker(ctx, j.Setup, true); err != nil {
		return nil, fmt.Errorf("build the worker for the debugger: %w", err)
	}
	spec := d.Spec(j.Setup, j.Suite)
	spec.Seed = j.Seed
	var task bytes.Buffer
	file := filepath.Join(dir, "task")
	err = gob.NewEncoder(&task).Encode(debugged{sim.Task{Spec: spec, Peers: j.Suite.Peers}, j.Suite.Name, j.Suite.File})
	if err := cmp.Or(err, os.WriteFile(file, task.Bytes(), 0o600)); err != nil {
		return nil, err
	}
	cmd, err := j.Itself("coordinator", DebugWorker, file)
	if err != nil {
		return nil, err
	}
	mode := []string{"--allow-non-terminal-interactive"}
	if d.Listen != "" {
		mode = []string{"--headless", "--listen", d.Listen}
	}
	cmd.Path, cmd.Args = dlv, slices.Concat([]string{dlv, "exec"}, mode, []string{d.worker.File, "--"}, cmd.Args[1:])
	cmd.Env = append(cmd.Environ(), sameZone, raceOptions(), "TMPDIR="+dir) // Delve may kill the worker before it cleans up
	cmd.Env = append(cmd.Env, sameExecutable(), seeded.DateEnv(spec.Date))
	return cmd, nil
}

// RunDebugged runs the file that Debugger.Command has written, and shows the run on a screen.
func RunDebugged(ctx context.Context, file string, apps []func() app.App, screen *terminal.Screen) (passed bool, err error) {
	var d debugged
	task, err := os.ReadFile(file)
	if err := cmp.Or(err, gob.NewDecoder(bytes.NewReader(task)).Decode(&d)); err != nil {
		return false, err
	}
	head := record.Run{Suite: d.Suite, File: d.File, Peers: d.Task.Peers, Runner: sim.RunnerName, Seed: d.Task.Spec.Seed}
	book := record.New(head, screen.Follow)
	if err := fast.Debug(ctx, &d.Task, apps, book); err != nil {
		return false, err
	}
	screen.Summary(book.Run())
	return book.Run().OK(), nil
}
