package peer

import (
	"bytes"
	"context"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/rs/zerolog"
	"google.golang.org/protobuf/proto"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/event"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// wild is an application that panics in Observe and Changed.
type wild struct{ *recorder }

func (wild) Observe(app.MemberEvent) { panic("observed") }
func (wild) Changed(app.Entry)       { panic("changed") }

// slow is an application with a slow Observe. It counts how many calls have finished.
type slow struct {
	*recorder
	known atomic.Int32
}

func (s *slow) Observe(app.MemberEvent) {
	<-time.After(100 * time.Millisecond)
	s.known.Add(1)
}

// TestEventAfterObserve checks that Observe returns before the event log has the change.
func TestEventAfterObserve(t *testing.T) {
	inLab(t, func(l *testLab) {
		s := &slow{recorder: &recorder{}}
		alice := l.joined("alice", func(_ *Config, d *Deps) { d.Apps = []app.App{s} })
		bob := l.peer("bob")
		log := alice.deps.Events.Read(alice.deps.Events.Last())
		var joining sync.WaitGroup
		joining.Go(bob.mustInit)
		for {
			e, _, err := log.Next(context.Background())
			if err != nil {
				t.Fatal(err)
			}
			if e.GetJoined() != nil {
				break
			}
		}
		if known := s.known.Load(); known != 1 {
			t.Errorf("bob's join is in the event log after %d finished calls of Observe, want 1", known)
		}
		joining.Wait()
	})
}

// late is an application whose Start takes a second.
type late struct{ *recorder }

func (l late) Start(context.Context, app.Peer) error {
	<-time.After(time.Second)
	l.note("started")
	return nil
}

// TestObserveAfterStart checks that a change during Start is observed after Start has returned.
func TestObserveAfterStart(t *testing.T) {
	inLab(t, func(l *testLab) {
		notes := late{&recorder{}}
		alice := l.peer("alice", func(_ *Config, d *Deps) { d.Apps = []app.App{notes} })
		var starting sync.WaitGroup
		starting.Go(alice.mustInit)
		<-time.After(500 * time.Millisecond)
		l.joined("bob")
		starting.Wait()
		synctest.Wait()
		if d := cmp.Diff([]string{"started", "bob joined"}, notes.heard()); d != "" {
			t.Errorf("calls of alice's application (-want +got):\n%s", d)
		}
	})
}

// TestApplicationPanics checks that a panic in Observe or Changed is reported, and does not stop
// the peer's membership.
func TestApplicationPanics(t *testing.T) {
	inLab(t, func(l *testLab) {
		var panics command.Panics
		var reported sync.Map
		panics.Forward(func(p command.Panic) bool {
			reported.Store(p.Callback, p.Value)
			return true
		})
		alice := l.joined("alice", func(_ *Config, d *Deps) { d.Apps, d.Panics = []app.App{wild{&recorder{}}}, &panics })
		bob := l.joined("bob")
		if err := bob.apps[0].Data().Set("key", []byte("value")); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		carol := l.joined("carol")
		<-time.After(10 * time.Second)
		for callback, want := range map[string]string{"Observe": "observed", "Changed": "changed"} {
			if got, _ := reported.Load(callback); got != want {
				t.Errorf("the reported panic of %s is %v, want %q", callback, got, want)
			}
		}
		if n := alice.Alive(); n != 3 {
			t.Errorf("alice sees %d members, want 3", n)
		}
		if v, ok := alice.apps[0].Data().Get("key"); !ok || string(v) != "value" {
			t.Errorf("alice reads %q (found: %v) for the key that bob set to \"value\"", v, ok)
		}
		if n := carol.Alive(); n != 3 {
			t.Errorf("carol sees %d members, want 3", n)
		}
	})
}

// stuck is an application whose Stop takes more time than it gets.
type stuck struct{ *recorder }

func (stuck) Stop(ctx context.Context) error {
	<-ctx.Done()
	<-time.After(time.Second)
	return nil
}

func TestCloseLimitsStop(t *testing.T) {
	inLab(t, func(l *testLab) {
		var log bytes.Buffer
		alice := l.joined("alice", func(_ *Config, d *Deps) {
			d.Apps, d.Log = []app.App{stuck{&recorder{}}}, zerolog.New(zerolog.SyncWriter(&log))
		})
		start := time.Now()
		alice.crash()
		synctest.Wait()
		if !strings.Contains(log.String(), "peer.stuck.Stop") {
			t.Errorf("the log has no stack of the method Stop:\n%s", &log)
		}
		if regexp.MustCompile(`goroutine \d|0x`).Match(log.Bytes()) {
			t.Errorf("the log has goroutine IDs or addresses, which differ between runs:\n%s", &log)
		}
		if took := time.Since(start); took > 2*leaveTimeout {
			t.Errorf("the peer took %s to close, want at most %s", took, 2*leaveTimeout)
		}
	})
}

// joining is an application that has its own command "notes join".
type joining struct{ *recorder }

func (joining) Commands() []app.Spec {
	return []app.Spec{{Name: "notes join", Summary: "join a list", Example: "notes join", Run: func(context.Context, *app.Env, app.Args) (any, error) {
		return "its own", nil
	}}}
}

func TestOwnJoinCommand(t *testing.T) {
	inLab(t, func(l *testLab) {
		alice := l.joined("alice", func(_ *Config, d *Deps) { d.Apps = []app.App{joining{&recorder{}}} })
		if got := alice.mustDo("notes join"); !strings.Contains(got, "its own") {
			t.Errorf("notes join returned %q, want the result of the application's own command", got)
		}
	})
}

// TestEmitInvalidText emits a payload that is no text. A coordinator must still get the events.
func TestEmitInvalidText(t *testing.T) {
	t.Parallel()
	log := event.New("alice", 1)
	h := &host{peer: &Peer{deps: Deps{Events: log}}}
	h.Emit(&eventv1.Event{What: &eventv1.Event_Custom{Custom: &eventv1.Custom{App: "a", Fields: map[string]string{"payload": "a\xffb"}}}})
	e, _ := log.Read(0).Try()
	if _, err := proto.Marshal(e); err != nil {
		t.Errorf("gRPC cannot send the event: %v", err)
	}
}
