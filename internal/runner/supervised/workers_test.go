//go:build linux

package supervised

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/system/supervisor"
	"peerlab.example/peerlab/internal/testcoord/lab"
	"peerlab.example/peerlab/internal/testkit/testfile"
	supervisorv1 "peerlab.example/peerlab/proto/peerlab/supervisor/v1"
)

// startWorkers starts a job with the parts a and b. attach runs a supervisor until it ends.
func startWorkers(t *testing.T, work Work) (all *Workers, attach func(ctx context.Context, name string) error) {
	t.Helper()
	security, err := daemon.LoadSecurity(daemon.SecurityConfig{})
	if err != nil {
		t.Fatal(err)
	}
	all = NewWorkers([]string{"a", "b"}, work)
	addr, err := all.Start(t.Context(), &lab.Setup{Listen: "127.0.0.1:0", Security: security})
	t.Cleanup(func() { _ = all.Close() })
	if err != nil {
		t.Fatal(err)
	}
	conn, err := grpc.NewClient(addr, grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return all, func(ctx context.Context, name string) error {
		hello := &supervisorv1.Hello{Name: name, Folder: t.TempDir()}
		return supervisor.Run(ctx, conn, supervisor.Config{Hello: hello, State: t.TempDir(), Log: io.Discard, Attached: func() {}})
	}
}

func TestLostWorkerIsReplaced(t *testing.T) {
	t.Parallel()
	file := testfile.Temp(t, "note", "")
	first, lose := context.WithCancel(t.Context())
	defer lose()
	attempts := 0
	all, attach := startWorkers(t, func(ctx context.Context, _ int, w *Worker) (err error) {
		attempts++
		lose()
		_, err = w.Send(ctx, file)
		for attempts == 1 && err == nil {
			_, err = w.Send(ctx, file)
		}
		return err
	})
	if err := attach(first, "a"); err == nil {
		t.Error("the lost supervisor ends without an error")
	}
	if missing, err := all.Wait(time.Millisecond); err == nil || !slices.Equal(missing, []string{"a", "b"}) {
		t.Errorf("got error %v and the missing parts %v, want a and b", err, missing)
	}
	for _, name := range []string{"a", "a", "b"} {
		if err := attach(t.Context(), name); err != nil {
			t.Errorf("the supervisor of %s: %v", name, err)
		}
	}
	if _, err := all.Wait(time.Hour); err != nil || attempts != 3 {
		t.Errorf("got error %v after %d attempts, want 3", err, attempts)
	}
	if err := attach(t.Context(), "c"); status.Code(err) != codes.NotFound {
		t.Errorf("a stranger: got error %v, want NotFound", err)
	}
}

func TestProcessThatEndsFailsTheJob(t *testing.T) {
	t.Parallel()
	all, attach := startWorkers(t, func(ctx context.Context, _ int, w *Worker) error {
		return w.RunItself(ctx, []string{"-no-such-flag"}, nil, func(out io.Reader) error {
			_, err := io.ReadAll(out)
			return err
		})
	})
	if err := attach(t.Context(), "b"); err != nil {
		t.Error(err)
	}
	_, err := all.Wait(time.Hour)
	const want = "b: exit status 2: flag provided but not defined: -no-such-flag"
	if _, ok := errors.AsType[*ExitError](err); !ok || !strings.HasPrefix(err.Error(), want) {
		t.Errorf("got error %v, want %s", err, want)
	}
}
