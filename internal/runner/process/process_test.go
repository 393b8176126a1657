//go:build unix

package process

import (
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/rs/zerolog"

	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/system/disk"
	"peerlab.example/peerlab/internal/testcoord/lab"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// bench runs a suite whose peers are processes of the test binary.
type bench struct {
	t     *testing.T
	modes map[string]string // by peer; the default is good
	logs  string

	mu   sync.Mutex
	cmds []*exec.Cmd // guarded by mu
}

func (l *bench) itself(args ...string) (*exec.Cmd, error) {
	cmd := exec.Command(os.Args[0], args...)
	cmd.Env = append(os.Environ(), peerMode+"="+cmp.Or(l.modes[flagOf(args, "--name")], "good"))
	l.mu.Lock()
	defer l.mu.Unlock()
	l.cmds = append(l.cmds, cmd)
	return cmd, nil
}

func (l *bench) run(ctx context.Context, src string, follow func(record.Change)) (*record.Run, error) {
	l.t.Helper()
	s, err := suite.Parse("test.lab", []byte(src), suite.Options{Table: table(nil), Runners: []suite.Runner{Runner{}.About()}})
	if err != nil {
		l.t.Fatal(err)
	}
	security, err := daemon.LoadSecurity(daemon.SecurityConfig{})
	if err != nil {
		l.t.Fatal(err)
	}
	l.logs = l.t.TempDir()
	book := record.New(record.Run{Peers: s.Peers}, follow)
	err = Runner{}.Run(ctx, &lab.Job{
		Setup: &lab.Setup{Listen: "127.0.0.1:0", Security: security, Itself: l.itself, Log: zerolog.Nop()},
		Suite: s, Book: book, Logs: l.logs, Out: io.Discard,
	})
	for _, cmd := range l.cmds {
		if err := syscall.Kill(-cmd.Process.Pid, 0); !errors.Is(err, syscall.ESRCH) {
			l.t.Errorf("process group %d still exists: %v", cmd.Process.Pid, err)
		}
	}
	return book.Run(), err
}

func ignore(record.Change) {}

func TestPeersAreProcesses(t *testing.T) {
	t.Parallel()
	l := &bench{t: t}
	r, err := l.run(t.Context(), `peers alice bob
alice greet
expect alice output = hello
alice remember
lab restart alice
! alice remember
lab restart alice as new
alice remember
lab kill bob
bob greet
`, ignore)
	if c := r.Count(); err != nil || c != (record.Counts{Passed: 8, Failed: 1}) || r.Steps[8].Err != "bob was killed by the suite" {
		t.Errorf("got error %v and record %+v, want only the last step to fail, because bob was killed", err, r)
	}
	log, err := os.ReadFile(filepath.Join(l.logs, "alice.log"))
	if err != nil || strings.Count(string(log), "alice starts\n") != 3 {
		t.Errorf("log of alice: got %q and error %v, want 3 starts", log, err)
	}
}

func TestBreakDisk(t *testing.T) {
	t.Parallel()
	if err := disk.Check(); err != nil {
		t.Skip(err)
	}
	r, err := (&bench{t: t}).run(t.Context(), `peers alice bob
all store
lab disk alice full
! alice store
bob store
lab disk alice readonly
lab restart alice
! alice store
lab restart alice as new
alice store
`, ignore)
	if err != nil || !r.OK() {
		t.Errorf("got error %v and failures %+v, want a passed run", err, r.Failures())
	}
}

// TestDeaths checks the record of peers that crash.
func TestDeaths(t *testing.T) {
	t.Parallel()
	for src, want := range map[string]record.Problem{
		"alice crash": {Text: "alice died: exit status 7", Details: []string{"alice starts"}},
		"alice panic": {Text: "alice died: exit status 2", Details: []string{"panic: boom"}},
		"alice hang":  {Text: "alice was lost: its stream to the coordinator ended", Details: []string{"alice starts"}},
	} {
		t.Run(src, func(t *testing.T) {
			t.Parallel()
			r, err := (&bench{t: t}).run(t.Context(), "peers alice\n"+src+"\n", ignore)
			if err != nil || len(r.Problems) != 1 {
				t.Fatalf("got error %v and record %+v, want one problem", err, r)
			}
			n := len(want.Details)
			if got := r.Problems[0]; got.Text != want.Text || !slices.Equal(got.Details[:min(n, len(got.Details))], want.Details) {
				t.Errorf("got %+v, want %+v", got, want)
			}
		})
	}
}

func TestPeerFailsAtTheStart(t *testing.T) {
	t.Parallel()
	l := &bench{t: t, modes: map[string]string{"alice": "mute", "bob": "fails"}}
	r, err := l.run(t.Context(), "peers alice bob\nall greet\n", ignore)
	if err == nil || r.Count() != (record.Counts{Skipped: 1, Problems: 1}) {
		t.Fatalf("got error %v and record %+v, want an error, one skipped step and one problem", err, r)
	}
	if p := r.Problems[0]; p.Text != "bob exited before it attached: exit status 3" || !slices.Equal(p.Details, []string{"bob starts", "no such thing"}) {
		t.Errorf("got problem %+v, want the exit status and the output of bob", p)
	}
}

func TestInterruptLeavesNoProcess(t *testing.T) {
	t.Parallel()
	ctx, interrupt := context.WithCancelCause(t.Context())
	why := errors.New("signal: interrupt")
	r, err := (&bench{t: t}).run(ctx, "peers alice bob\nall wait\n", func(c record.Change) {
		if c.Step != nil {
			interrupt(why)
		}
	})
	if !errors.Is(err, why) || !r.Interrupted {
		t.Errorf("got error %v and record %+v, want error %v and an interrupted run", err, r, why)
	}
}
