package sim

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/program"
)

// runScript does what the parameter "slots" or "processes" says. A digit is a step at that time, and
// "!" is a crash of the worker. With "?", a guest gives up its slot.
func runScript(_ context.Context, t *Task, out Output) *TaskResult {
	form := "slots"
	if t.Spec.Processes {
		form = "processes"
	}
	if steps, givesUp := strings.CutSuffix(t.Spec.Params[form], "?"); givesUp {
		for _, c := range steps {
			WriteChange(out, stepAt(c))
		}
		return &TaskResult{Err: "it needs a process", NeedsProcesses: true}
	}
	_ = WriteRun(out, func(follow func(record.Change)) (map[string]string, error) {
		for _, c := range t.Spec.Params[form] {
			if c == '!' {
				panic(form)
			}
			follow(stepAt(c))
		}
		follow(record.Change{End: &record.End{}})
		return map[string]string{}, nil
	})
	return &TaskResult{}
}

func stepAt(digit rune) record.Change {
	return record.Change{Step: &record.Step{Status: record.Passed, Start: time.Duration(digit - '0')}}
}

func scriptWorker() (*exec.Cmd, error) {
	path, err := os.Executable()
	return exec.Command(path, workerMode), err
}

func TestAbortShowsNoSecret(t *testing.T) {
	t.Parallel()
	pool := NewPool(scriptWorker)
	defer pool.Close()
	const secret = "processes" // the worker panics with this text
	spec := &Spec{
		Engine: NativeMachines, Processes: true, Params: map[string]string{"processes": "!"},
		Program: &program.Spec{Masked: map[string]string{secret: "KEY"}},
	}
	_, _, err := pool.Run(t.Context(), spec, record.New(record.Run{}))
	abort, ok := errors.AsType[*AbortError](err)
	if !ok || abort.Why != "panic: $KEY" || strings.Contains(fmt.Sprint(abort, abort.Kind(nil)), secret) {
		t.Errorf("got %v, want an abort without the secret in its text or its kind", err)
	}
}

func TestAbortIsRepeatedWithProcesses(t *testing.T) {
	t.Parallel()
	pool := NewPool(scriptWorker)
	defer pool.Close()
	for _, tt := range []struct{ slots, processes, want string }{
		{"12", "!", "12"},
		{"?", "12", "12"},
		{"1?", "123!", "123 panic: processes"},
		{"12?", "134", "12 it needs a process, and its run differs there, perhaps because it depends on memory addresses"},
		{"1!", "123!", "123 panic: processes"},
		{"!", "1!", "1 panic: processes"},
		{"12!", "123", "123 warning: peerlab"},
		{"12!", "134", "12 panic: slots"},
		{"12!", "134!", "12 panic: processes"},
	} {
		book := record.New(record.Run{})
		spec := &Spec{Engine: NativeMachines, Params: map[string]string{"slots": tt.slots, "processes": tt.processes}}
		_, _, err := pool.Run(t.Context(), spec, book)
		var got strings.Builder
		for _, s := range book.Run().Steps {
			fmt.Fprint(&got, int(s.Start))
		}
		for _, g := range book.Run().Warnings {
			got.WriteString(" warning: " + g.Topic)
		}
		if broke, ok := errors.AsType[*AbortError](err); ok {
			got.WriteString(" " + broke.Why)
		} else if err != nil {
			got.WriteString(" " + err.Error())
		}
		if got.String() != tt.want {
			t.Errorf("%q with slots, %q with processes: got %q, want %q", tt.slots, tt.processes, &got, tt.want)
		}
	}
}

// TestUnmodifiedLoopIsCheckedOnce checks that a long computation is not repeated, and so has its whole time at once.
func TestUnmodifiedLoopIsCheckedOnce(t *testing.T) {
	t.Parallel()
	pool := NewPool(nil)
	if got := pool.cpuLimit(&Spec{Engine: NativeMachines, Unmodified: &Unmodified{}}); got != loopAfter {
		t.Errorf("it may compute for %v", got)
	}
	if NoProgress(1, Hang{Why: "a loop", Machine: "alice", Program: "java"}).mayBeInSlot() {
		t.Error("its loop is repeated")
	}
}
