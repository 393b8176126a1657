package sim

import (
	"bufio"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"maps"
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"peerlab.example/peerlab/internal/record"
)

// workerProcess is the pool's handle of a worker, a child process that runs simulations. The pool
// sends it tasks on its standard input, and reads messages from its standard output.
type workerProcess struct {
	cmd      *exec.Cmd
	stdin    io.Closer
	tasks    *gob.Encoder
	stdout   *bufio.Reader
	messages *gob.Decoder
	stderr   Stderr
	// hang is why the run makes no progress, according to the worker's latest message.
	hang    Hang
	kill    func() error // kills it, waits, and returns how it ended
	cpuTime func() time.Duration
	// slow is called with the explanation of an apparent hang. It may be nil.
	slow func(why string)
	// awaited is the StartSeed of its latest run if that had Spec.StartRecurs, or else 0.
	awaited uint64

	// now is the latest simulated time that the worker has reported.
	now      atomic.Int64
	progress atomic.Bool // whether there was progress since the last check
	// stalled is whether hang has stacks. If the run is interrupted, the pool then kills the worker
	// without waiting.
	stalled atomic.Bool
	writing atomic.Bool // whether run is writing to a record, which may be slow
}

func startWorker(newCommand func() (*exec.Cmd, error), env ...string) (*workerProcess, error) {
	cmd, err := newCommand()
	if err != nil {
		return nil, err
	}
	cmd.Env = append(cmd.Environ(), env...)
	stdin, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	stdout, workerEnd, err := recordPipe() // like os.Pipe, but cheaper for many short messages
	if err != nil {
		return nil, err
	}
	defer func() { _ = workerEnd.Close() }()
	w := &workerProcess{cmd: cmd, stdin: stdin, tasks: gob.NewEncoder(stdin), stdout: bufio.NewReader(stdout)}
	w.messages = gob.NewDecoder(w.stdout)
	cmd.Stdout, cmd.Stderr = workerEnd, &w.stderr
	w.cpuTime = func() time.Duration { return cpuTime(cmd.Process.Pid) }
	w.kill = sync.OnceValue(func() error {
		defer func() { _ = stdout.Close() }()
		_ = cmd.Process.Kill() // fails if it has ended
		return cmd.Wait()
	})
	if err := cmd.Start(); err != nil {
		_ = stdout.Close()
		return nil, err
	}
	return w, nil
}

// awaitReady skips what a program or a test prints before it becomes a worker.
func (w *workerProcess) awaitReady() error {
	for {
		if line, err := w.stdout.ReadString('\n'); err != nil || strings.HasSuffix(line, readyLine) {
			return err
		}
	}
}

// addOutput adds the standard error of a worker that has exited to the logs, which may be nil.
func (w *workerProcess) addOutput(logs map[string]string) map[string]string {
	if w.stderr.String() == "" {
		return logs
	}
	all := map[string]string{record.OutputLog: w.stderr.String()}
	maps.Copy(all, logs)
	return all
}

// run sends a task to the worker, and copies the record of the run until the run has ended.
func (w *workerProcess) run(t *Task, out io.Writer) *TaskResult {
	w.now.Store(0)
	err := w.tasks.Encode(t)
	for err == nil {
		var m workerMessage
		if err = w.messages.Decode(&m); err != nil {
			break
		}
		if m.Now > 0 {
			w.now.Store(int64(m.Now))
		}
		// Every message counts as progress, except for the report of a hang.
		w.noteHang(m.Stuck)
		if w.hang.Why != "" {
			continue
		}
		w.progress.Store(true)
		w.writing.Store(true)
		_, err = out.Write(m.Output)
		w.writing.Store(false)
		if m.Ended != nil {
			if m.Ended.Stalled {
				_ = w.kill()
			}
			return m.Ended
		}
	}
	exitErr := w.kill()
	return &TaskResult{Failed: exitErr != nil, Stderr: fmt.Sprintf("%s\n%v", w.stderr.String(), errors.Join(err, exitErr))}
}

func (w *workerProcess) noteHang(s Hang) {
	w.hang = s
	// Stacks, if there are any, follow the first line.
	hasStacks := strings.Contains(s.Why, "\n")
	w.stalled.Store(hasStacks)
	if hasStacks && w.slow != nil {
		w.slow(s.Why)
	}
}

// waitOrDetectHang returns false when over is closed, or true as soon as the worker hangs. There
// are two kinds of hang. A looping worker uses cpuLimit of CPU time without progress. A blocked
// worker neither makes progress nor uses the CPU for maxIdleTicks ticks. So a busy computer raises
// no false alarm. If cpuLimit is 0, every tick without progress counts as idle.
func (w *workerProcess) waitOrDetectHang(ticks <-chan time.Time, over <-chan struct{}, maxIdleTicks int, cpuLimit time.Duration) bool {
	used := w.cpuTime()
	for idleTicks, usedAtProgress := 0, used; idleTicks < maxIdleTicks; {
		select {
		case <-over:
			return false
		case <-ticks:
		}
		before := used
		used = w.cpuTime()
		switch {
		case w.progress.Swap(false) || w.writing.Load():
			idleTicks, usedAtProgress = 0, used
		case cpuLimit == 0 || used == before:
			idleTicks++
		case used-usedAtProgress >= cpuLimit:
			return true
		}
	}
	return true
}

// hangError returns the error for a worker that was ended because it hangs. It includes the last
// lines of standard error, which may show what the worker was doing.
func (w *workerProcess) hangError(seed uint64) *AbortError {
	const outputLines = 10
	e := NoProgress(seed, w.hang)
	output := strings.Split(w.stderr.String(), "\n")
	lastLines := output[max(0, len(output)-outputLines):]
	e.Stacks = strings.TrimSpace(e.Stacks + "\n" + strings.Join(lastLines, "\n"))
	return e
}
