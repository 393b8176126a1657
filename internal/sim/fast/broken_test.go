package fast

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
)

// brittle is an application with commands that break a simulation or are unusual.
type brittle struct {
	stdout *os.File      // os.Stdout, kept since before the run
	never  chan struct{} // made outside the bubble: waiting for it stops virtual time
	ended  chan struct{} // closed when the process should end
}

func (*brittle) Name() string { return "brittle" }

func (b *brittle) Commands() []app.Spec {
	spec := func(name string, run func()) app.Spec {
		return app.Spec{Name: name, Group: "brittle", Summary: "for tests", Example: name, Run: func(context.Context, *app.Env, app.Args) (any, error) {
			run()
			return nil, nil
		}}
	}
	return []app.Spec{
		spec("crash", crash), spec("leak", leak), spec("tick", tick), spec("stick", b.stick), spec("tell-and-stick", b.tellAndStick),
		spec("end0", func() { os.Exit(0) }), spec("end3", func() { os.Exit(3) }), spec("print", b.print),
	}
}

func (*brittle) Start(context.Context, app.Peer) error { return nil }

func (*brittle) Stop(context.Context) error { return nil }

// crash panics in a goroutine, where nothing can recover.
func crash() { go panic("not today") }

// leak leaves a goroutine that waits forever.
func leak() { go func() { <-make(chan struct{}) }() }

// tick leaves a goroutine that wakes up again and again.
func tick() {
	go func() {
		for range time.Tick(time.Minute) {
			runtime.Gosched()
		}
	}()
}

// print writes to os.Stdout, and to the value of os.Stdout from before the run.
func (b *brittle) print() {
	for _, f := range []*os.File{os.Stdout, b.stdout} {
		_, _ = f.WriteString("some of it\n")
	}
}

// stick hangs.
func (b *brittle) stick() { <-b.never }

// tellAndStick reports that it is ready, and hangs once the process should end.
func (b *brittle) tellAndStick() {
	_, _ = os.NewFile(3, "told").WriteString("now\n")
	<-b.ended
	b.stick()
}

func TestBroken(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ command, why, where string }{
		{"crash", "panic: not today", "fast.crash"},
		{"stick", "no progress: virtual time stands still while a goroutine waits for a lock", "stick"},
		{"end0", "it ended with exit code 0 before the run was complete", ""},
		{"end3", "it ended before the run was complete", "exit status 3"},
	} {
		t.Run(tt.command, func(t *testing.T) {
			t.Parallel()
			p, book := poolOf(itself), record.New(record.Run{})
			// During the sleep, virtual time advances, so the goroutine of crash has certainly run.
			_, _, err := p.Run(t.Context(), spec("peers alice\nalice echo before\nalice "+tt.command+"\nlab sleep 1s\n"), book)
			r := book.Run()
			var broke *sim.AbortError
			if r.Over || len(r.Steps) == 0 || !errors.As(err, &broke) {
				t.Fatalf("got the error %v, want an AbortError; the run is %+v, want it incomplete, with steps", err, r)
			}
			if broke.Seed != 1 || !strings.HasPrefix(broke.Why, tt.why) || !strings.Contains(broke.Stacks, tt.where) {
				t.Errorf("got %v, want seed 1, the cause %q, and stacks with %q", err, tt.why, tt.where)
			}
		})
	}
}

func TestGoroutinesLeftBehind(t *testing.T) {
	for _, tt := range []struct{ name, commands, note string }{
		{"leak", "alice leak\nbob leak\n", "goroutines still running after their peers exited: 2, started by fast.leak"},
		{"tick", "alice tick\n", "goroutines still running after their peers exited: 1, started by fast.tick"},
		{"nothing", "alice echo\n", ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			note := ""
			r, err := run(t.Context(), "peers alice bob\nall init\n"+tt.commands+"lab sleep 2m\nexpect all members alive = 2\n", func(c record.Change) { note += c.Noted() })
			if err != nil || !r.OK() || note != tt.note {
				t.Errorf("got the error %v and the note %q, want the note %q", err, note, tt.note)
			}
		})
	}
}

// TestApplicationsMayPrint checks that the output of applications does not corrupt the record.
func TestApplicationsMayPrint(t *testing.T) {
	if r, err := run(t.Context(), "peers alice\nalice print\nalice echo after\n"); err != nil || !r.OK() || len(r.Steps) != 2 {
		t.Errorf("got the error %v, want two passed steps in %+v", err, r)
	}
}

func TestInterruptHangingRun(t *testing.T) {
	ctx, cancel := context.WithCancelCause(t.Context())
	defer cancel(nil)
	read, write, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	enough := errors.New("enough")
	go func() {
		_, _ = read.Read(make([]byte, 1))
		cancel(enough)
	}()
	p := poolOf(func() (*exec.Cmd, error) {
		cmd, err := itself()
		cmd.ExtraFiles = []*os.File{write}
		return cmd, err
	})
	s := spec("peers alice\nalice tell-and-stick\n")
	s.ShutdownTimeout = time.Millisecond
	_, _, err = p.Run(ctx, s, record.New(record.Run{}))
	if !errors.Is(err, enough) {
		t.Errorf("got %v, want %v", err, enough)
	}
}
