//go:build unix

package cmdline

import (
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"syscall"
	"testing"
)

// TestTwoSignalsAtOnce sends a second signal right after the first one, as the command timeout
// does. It would end the process. The test runs in a process of its own, because the second signal
// can arrive late, and would then reach the next test.
func TestTwoSignalsAtOnce(t *testing.T) {
	const inner = "TEST_TWO_SIGNALS"
	if os.Getenv(inner) == "" {
		cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
		cmd.Env = append(os.Environ(), inner+"=1")
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Errorf("%v\n%s", err, out)
		}
		return
	}
	ctx, stop := UntilSignal(context.Background(), nil, nil, nil, false)
	defer stop()
	for range 2 {
		if err := syscall.Kill(os.Getpid(), syscall.SIGTERM); err != nil {
			t.Fatal(err)
		}
		<-ctx.Done()
	}
	if code := PrintError(io.Discard, Interrupted(ctx)); code != Terminated {
		t.Errorf("exit code %d, want %d", code, Terminated)
	}
}

func TestClosedOutput(t *testing.T) {
	reader, writer, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer writer.Close()
	_ = reader.Close()
	out := NewOutput(writer)
	service, stopService := UntilSignal(context.Background(), nil, nil, nil, false)
	defer stopService()
	script, stopScript := UntilSignal(context.Background(), out, nil, nil, false)
	defer stopScript()
	if _, err := out.Write([]byte("text")); !errors.Is(err, syscall.EPIPE) || out.Err() != nil {
		t.Errorf("writing returned %v and Err %v, want EPIPE and nil", err, out.Err())
	}
	if code := PrintError(io.Discard, Interrupted(script)); code != Closed {
		t.Errorf("exit code %d, want %d", code, Closed)
	}
	if service.Err() != nil {
		t.Error("a service ends when its output is closed")
	}
}
