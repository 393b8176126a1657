package peer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/membership"
)

func TestInitThroughBootstrap(t *testing.T) {
	inLab(t, func(l *testLab) {
		alice, bob, carol := l.joined("alice"), l.joined("bob"), l.joined("carol")
		for _, p := range []*testPeer{alice, bob, carol} {
			p.sees("alice", "bob", "carol")
		}
		l.roster("alice", "bob")
		if err := carol.app.peer.Broadcast([]byte("hello")); err != nil {
			t.Fatal(err)
		}
		eventually(t, func() error {
			if got := alice.app.heard(); !slices.Contains(got, "carol says hello") {
				return fmt.Errorf("alice heard %q", got)
			}
			return nil
		})
		bob.leave()
		alice.sees("alice", "carol")
		want := []string{"start", "bob joined", "carol joined", "carol says hello", "bob left"}
		if d := cmp.Diff(want, alice.app.heard()); d != "" {
			t.Errorf("calls of alice's application (-want +got):\n%s", d)
		}
		if got := bob.app.heard(); got[0] != "start" || got[len(got)-1] != "stop" {
			t.Errorf("calls of bob's application: %q, want start first and stop last", got)
		}
		l.roster("alice", "carol") // carol took bob's place
	})
}

func TestEventsOfAPeer(t *testing.T) {
	inLab(t, func(l *testLab) {
		alice := l.joined("alice")
		bob := l.joined("bob")
		alice.sees("alice", "bob")
		bob.crash()
		alice.sees("alice")
		var kinds []string
		for r := alice.deps.Events.Read(0); ; {
			e, _ := r.Try()
			if e == nil {
				break
			}
			if k := event.Kind(e); k != "updated" && k != "roster" {
				kinds = append(kinds, k+" "+event.Fields(e)["peer"])
			}
		}
		if d := cmp.Diff([]string{"joined alice", "joined bob", "suspected bob", "lost bob"}, kinds); d != "" {
			t.Errorf("events (-want +got):\n%s", d)
		}
	})
}

func TestRestartWithSameName(t *testing.T) {
	inLab(t, func(l *testLab) {
		alice, bob := l.joined("alice"), l.joined("bob")
		alice.sees("alice", "bob")
		bob.crash()
		began := time.Now()
		again := l.joined("bob")
		again.sees("alice", "bob")
		alice.sees("alice", "bob")
		eventually(t, func() error {
			if m, err := alice.find("bob"); err != nil || m.Addr != again.membership().Addr() {
				return fmt.Errorf("alice knows bob as %+v, error %w, want the new address", m, err)
			}
			return nil
		})
		if took := time.Since(began); took > time.Second {
			t.Errorf("alice accepted the restarted bob only after %s", took)
		}
	})
}

func TestNameTaken(t *testing.T) {
	inLab(t, func(l *testLab) {
		alice := l.joined("alice")
		second := l.peer("alice")
		err := second.Init(context.Background(), t.Logf)
		if !errors.Is(err, membership.ErrNameTaken) || !strings.Contains(err.Error(), alice.membership().Addr()) {
			t.Errorf("got error %v, want %v with the address of the first alice", err, membership.ErrNameTaken)
		}
		if second.snapshot().members != nil {
			t.Error("the refused peer is still a member")
		}
		l.roster("alice")
		alice.sees("alice")
	})
}

func TestCrashedPeerLeavesRoster(t *testing.T) {
	inLab(t, func(l *testLab) {
		alice, _, carol := l.joined("alice"), l.joined("bob"), l.joined("carol")
		carol.sees("alice", "bob", "carol")
		alice.crash()
		carol.sees("bob", "carol")
		l.roster("bob", "carol")
	})
}

func TestRosterAfterServiceRestart(t *testing.T) {
	inLab(t, func(l *testLab) {
		l.joined("alice")
		l.joined("bob")
		l.joined("carol")
		l.stopService()
		l.startService()
		l.rosterOf(2, "alice", "bob", "carol")
	})
}

// TestJoinWithStaleRoster starts peers when everyone in the roster has crashed, as after killing
// and restarting a whole lab.
func TestJoinWithStaleRoster(t *testing.T) {
	inLab(t, func(l *testLab) {
		alice, bob := l.joined("alice"), l.joined("bob")
		alice.sees("alice", "bob")
		alice.crash()
		bob.crash()
		carol, dave := l.joined("carol"), l.joined("dave")
		l.roster("carol", "dave")
		carol.sees("carol", "dave")
		dave.sees("carol", "dave")
	})
}

func TestOneKeeperForEachPeer(t *testing.T) {
	inLab(t, func(l *testLab) {
		memory := &testMemory{kept: Remembered{Members: []RememberedMember{{Addr: "10.0.0.99:1"}}}}
		l.stopService()
		alice := l.peer("alice", func(_ *Config, d *Deps) { d.Memory = memory })
		for range 2 {
			alice.mustInit()
		}
		alice.leave()
		l.startService()
		<-time.After(time.Minute)
		l.roster() // empty: no keeper renews the entry of a peer that has left
	})
}

func TestLeaveStopsInit(t *testing.T) {
	inLab(t, func(l *testLab) {
		l.stopService()
		alice := l.peer("alice")
		done := make(chan error, 1)
		go func() { done <- alice.Init(context.Background(), t.Logf) }()
		<-time.After(time.Minute)
		if err := alice.Leave(context.Background()); err != nil {
			t.Error(err)
		}
		if err := <-done; !errors.Is(err, context.Canceled) {
			t.Errorf("init ended with error %v, want context.Canceled", err)
		}
		l.startService()
	})
}

func TestInitWaitsForBootstrap(t *testing.T) {
	inLab(t, func(l *testLab) {
		l.stopService()
		alice := l.peer("alice", func(c *Config, _ *Deps) { c.BootstrapTimeout = 10 * time.Second })
		var said []string
		say := func(format string, args ...any) { said = append(said, fmt.Sprintf(format, args...)) }
		began := time.Now()
		err := alice.Init(context.Background(), say)
		if !errors.Is(err, ErrBootstrapTimeout) || time.Since(began).Round(time.Second) != 10*time.Second {
			t.Errorf("init returned %v after %s, want ErrBootstrapTimeout after 10s", err, time.Since(began))
		}
		wantError(t, err, nil, "refused")
		if len(said) < 3 || !strings.Contains(said[0], serviceAddr) {
			t.Errorf("progress is %q, want the address several times", said)
		}
		done := make(chan error, 1)
		bob := l.peer("bob")
		go func() { done <- bob.Init(context.Background(), t.Logf) }()
		<-time.After(20 * time.Second)
		l.startService()
		if err := <-done; err != nil {
			t.Error(err)
		}
		bob.sees("bob")
	})
}

func TestInitWithoutBootstrap(t *testing.T) {
	inLab(t, func(l *testLab) {
		memory := &testMemory{}
		alice := l.joined("alice")
		bob := l.joined("bob", func(_ *Config, d *Deps) { d.Memory = memory })
		bob.sees("alice", "bob")
		bob.leave()
		l.stopService()
		again := l.joined("bob", func(_ *Config, d *Deps) { d.Memory = memory })
		again.sees("alice", "bob")
		alice.sees("alice", "bob")
		l.startService()
		l.roster("alice", "bob")
	})
}

// TestMembersAreSavedSoon checks that a peer saves new members within 50 ms, because it may end
// soon after its start.
func TestMembersAreSavedSoon(t *testing.T) {
	inLab(t, func(l *testLab) {
		memory := &testMemory{}
		l.joined("alice")
		l.joined("bob")
		l.joined("carol")
		dave := l.joined("dave", func(_ *Config, d *Deps) { d.Memory = memory })
		dave.sees("alice", "bob", "carol", "dave")
		<-time.After(50 * time.Millisecond)
		if r, err := memory.Load(); err != nil || len(r.Members) != 3 {
			t.Errorf("saved %v, error %v, want three addresses", r, err)
		}
	})
}

// TestSlowMemory checks that a peer sees new members while Memory is slow, and saves all of them in
// the end.
func TestSlowMemory(t *testing.T) {
	inLab(t, func(l *testLab) {
		memory := &testMemory{slow: make(chan struct{})}
		alice := l.joined("alice", func(_ *Config, d *Deps) { d.Memory = memory })
		bob, carol := l.joined("bob"), l.joined("carol")
		alice.sees("alice", "bob", "carol")
		close(memory.slow)
		alice.leave()
		r, err := memory.Load()
		if want := []RememberedMember{{"bob", bob.membership().Addr()}, {"carol", carol.membership().Addr()}}; err != nil || !slices.Equal(r.Members, want) {
			t.Errorf("saved %v, error %v, want %v", r, err, want)
		}
	})
}

// TestLeaveBeforeSaving checks that a slow Memory does not delay the leave message.
func TestLeaveBeforeSaving(t *testing.T) {
	inLab(t, func(l *testLab) {
		memory := &testMemory{slow: make(chan struct{})}
		alice := l.joined("alice", func(_ *Config, d *Deps) { d.Memory = memory })
		bob := l.joined("bob")
		var leaving sync.WaitGroup
		leaving.Go(alice.leave)
		defer leaving.Wait()
		defer close(memory.slow)
		bob.sees("bob")
	})
}

func TestStepsInWrongOrder(t *testing.T) {
	inLab(t, func(l *testLab) {
		alice := l.peer("alice")
		table, err := command.New(alice.Commands()...)
		if err != nil {
			t.Fatal(err)
		}
		do := func(line string) error {
			x := command.Executor{Table: table}
			return x.Execute(context.Background(), line, &app.Env{Out: io.Discard}).Err
		}
		for _, tt := range []struct{ line, want string }{
			{"bootstrap join", "run member create"},
			{"member start", "run member create"},
			{"member join", "run member start"},
			{"notes start", "run member join"},
			{"member leave", "not in a group yet"},
			{"member configure probe-timeout=1h", "probe"},
			{"member configure --profile fast probe-interval=300ms", ""},
			{"member create", ""},
			{"member configure probe-interval=1s", ""},
			{"bootstrap join", ""},
			{"member start", ""},
			{"notes start", "run member join"},
			{"member join", ""},
			{"notes start", ""},
			{"notes start", ""},
			{"init", ""},
			{"member info bob", `no member is called "bob"`},
			{"bootstrap config --max-peers 5", ""},
			{"bootstrap reset", ""},
			{"bootstrap refill", ""},
			{"notes stop", ""},
			{"member leave", ""},
			{"init", ""},
		} {
			err := do(tt.line)
			if tt.want == "" && err != nil || tt.want != "" && (err == nil || !strings.Contains(err.Error(), tt.want)) {
				t.Errorf("%s: got %v, want %q in it", tt.line, err, tt.want)
			}
		}
		alice.sees("alice")
	})
}

func TestFailedInitIsUndone(t *testing.T) {
	inLab(t, func(l *testLab) {
		alice := l.joined("alice")
		bob := l.peer("bob")
		bob.app.refuse = errors.New("no disk")
		if err := bob.Init(context.Background(), t.Logf); err == nil || !strings.Contains(err.Error(), "notes start: no disk") {
			t.Errorf("init of bob: got error %v, want \"notes start: no disk\" in it", err)
		}
		alice.sees("alice")
		l.roster("alice")
		bob.app.refuse = nil
		bob.mustInit()
		alice.sees("alice", "bob")
	})
}

func TestCheckName(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"", "two words", "tab\t", "a,b", "\x1b[31mred", "\xff", "--flag", strings.Repeat("x", 65), `"q"`} {
		if checkName(name) == nil {
			t.Errorf("checkName accepted %q", name)
		}
	}
	for _, name := range []string{"alice", "peer-1", "Zoë", "玲", strings.Repeat("x", 64)} {
		if err := checkName(name); err != nil {
			t.Errorf("checkName refused %q: %v", name, err)
		}
	}
}

// testMemory is a Memory for tests.
type testMemory struct {
	slow chan struct{} // if not nil, Save waits until it is closed
	mu   sync.Mutex
	kept Remembered
}

func (m *testMemory) Load() (Remembered, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.kept, nil
}

func (m *testMemory) Save(r Remembered) error {
	if m.slow != nil {
		<-m.slow
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.kept = r
	return nil
}
