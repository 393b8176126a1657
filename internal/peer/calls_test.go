package peer

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
)

// greet is a handler whose request says how it behaves.
func greet(ctx context.Context, from app.Member, text string) (string, error) {
	switch text {
	case "fail":
		return "", fmt.Errorf("\x1bnested: %w", context.DeadlineExceeded)
	case "panic":
		panic("greeted")
	case "large":
		text = strings.Repeat("x", app.MaxPacket)
	case "slow", "late":
		<-time.After(time.Second)
	case "hang":
		<-ctx.Done()
	}
	return text + " " + from.Name, nil
}

type greeting = func(context.Context, app.Member, string) (string, error)

func (p *testPeer) greets() greeting { return app.Remote(p.app.peer, "greet", greet) }

func wantGreeting(t *testing.T, call greeting, to app.Member, text string) {
	t.Helper()
	if got, err := call(t.Context(), to, text); err != nil || got != text+" alice" {
		t.Errorf("got %q and error %v, want %q", got, err, text+" alice")
	}
}

// callPackets returns a function that sends a raw packet to the calls of a peer.
func (p *testPeer) callPackets(to *testPeer) func(string) {
	socket := p.socket("raw")
	return func(text string) {
		if _, err := socket.WriteTo([]byte(text), app.Addr{Member: to.self().ID, Service: callService}); err != nil {
			p.lab.t.Error(err)
		}
		<-time.After(time.Millisecond)
	}
}

func reportPanics(to chan<- string) func(*Config, *Deps) {
	return func(_ *Config, d *Deps) {
		d.Panics = &command.Panics{}
		d.Panics.Forward(func(p command.Panic) bool { to <- p.Callback; return true })
	}
}

func TestRemoteWithMembership(t *testing.T)    { testRemote(t, func(*Config, *Deps) {}) }
func TestRemoteWithoutMembership(t *testing.T) { testRemote(t, noMembership) }

func testRemote(t *testing.T, profile func(*Config, *Deps)) {
	inLab(t, func(l *testLab) {
		t, ctx, panics := l.t, l.t.Context(), make(chan string, 1)
		alice, bob := l.joined("alice", profile), l.joined("bob", profile, reportPanics(panics))
		<-time.After(time.Second)
		call, _ := alice.greets(), bob.greets()
		for text, want := range map[string]string{"fail": ": nested", "panic": "panicked", "large": "Peer.Send"} {
			_, err := call(ctx, bob.byID(), text)
			wantError(t, err, nil, want)
			if _, ok := errors.AsType[*app.RemoteError](err); !ok || errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("%s: got error %v, want a RemoteError that is no timeout", text, err)
			}
		}
		if len(panics) != 1 || <-panics != "the handler of greet" {
			t.Error("the panic of the handler was not reported")
		}
		_, err := call(ctx, bob.byID(), strings.Repeat("x", app.MaxPacket))
		wantError(t, err, nil, "Peer.Send")
		_, err = call(ctx, bob.byID(), "hang")
		wantError(t, err, context.DeadlineExceeded, "no reply")
		_, err = call(ctx, app.Member{Name: "carol"}, "hi")
		wantError(t, err, app.ErrGone, "call greet at carol")
		_, err = app.Remote(alice.app.peer, "other", greet)(ctx, bob.byID(), "hi")
		wantError(t, err, nil, "no handler")
		send := alice.callPackets(bob)
		for _, text := range []string{"", "greet", "   ", "greet request 1 {", "\xff request 1 1", "greet reply 1 1"} {
			send(text)
		}
		wantGreeting(t, call, bob.byID(), "hi")
		wantGreeting(t, call, app.Member{Name: "alice"}, "hi")
		do("notes stop", alice)
		_, err = call(ctx, bob.byID(), "hi")
		wantError(t, err, app.ErrNotStarted, "")
	})
}

func TestRemoteIgnoresRepliesOfOthersAndForAnEarlierLife(t *testing.T) {
	inLab(t, func(l *testLab) {
		alice, bob, carol := l.joined("alice", noMembership), l.joined("bob", noMembership), l.joined("carol", noMembership)
		call, _, send := alice.greets(), bob.greets(), carol.callPackets(alice)
		ctx, cancel := context.WithTimeout(l.t.Context(), 500*time.Millisecond)
		defer cancel()
		_, err := call(ctx, bob.byID(), "late")
		wantError(l.t, err, context.DeadlineExceeded, "")
		do("notes stop", alice)
		do("notes start", alice)
		time.AfterFunc(100*time.Millisecond, func() {
			for key := range alice.apps[0].currentRun.Load().calls.pending.Range {
				send("greet reply " + key.(pendingCall).id + ` "from carol"`)
			}
		})
		wantGreeting(l.t, alice.greets(), bob.byID(), "slow")
	})
}

func TestRemoteLimitsUnansweredRequests(t *testing.T) {
	inLab(t, func(l *testLab) {
		alice, bob := l.joined("alice", noMembership), l.joined("bob", noMembership)
		call, _, send := alice.greets(), bob.greets(), bob.callPackets(alice)
		var running atomic.Int32
		release := make(chan struct{})
		app.Remote(alice.app.peer, "wait", func(context.Context, app.Member, int) (struct{}, error) {
			running.Add(1)
			return <-release, nil
		})
		for range maxRequests + 50 {
			send("wait request 1 1")
		}
		wantGreeting(l.t, call, bob.byID(), "hi") // replies still arrive
		if got := running.Load(); got != maxRequests {
			l.t.Errorf("%d handlers run, want %d", got, maxRequests)
		}
		close(release)
		<-time.After(time.Second)
		wantGreeting(l.t, call, alice.byID(), "hi")
	})
}

func TestRemoteNamesItsTracedPackets(t *testing.T) {
	inLab(t, func(l *testLab) {
		alice, bob := l.joined("alice", noMembership), l.joined("bob", noMembership)
		bob.greets()
		bob.deps.Events.StartTracing()
		wantGreeting(l.t, alice.greets(), bob.byID(), "hi")
		<-time.After(time.Second)
		got, _ := bob.traced()
		for i, line := range got {
			got[i] = strings.TrimRight(line, " 0123456789") // the size
		}
		want := []string{`message packet alice>bob [] greet request "hi"`, `sent packet bob>alice [alice] greet reply "hi alice"`}
		if diff := cmp.Diff(want, got); diff != "" {
			l.t.Errorf("the traced events differ (-want +got):\n%s", diff)
		}
	})
}

// hooked is an application that does not come from app.New.
type hooked struct {
	*recorder
	start func(context.Context, app.Peer)
	stop  func()
}

func (h hooked) Start(ctx context.Context, p app.Peer) error { h.start(ctx, p); return nil }
func (h hooked) Stop(context.Context) error                  { h.stop(); return nil }

func withHooks(start func(context.Context, app.Peer), stop func()) func(*Config, *Deps) {
	return func(_ *Config, d *Deps) { d.Apps = []app.App{hooked{&recorder{}, start, stop}} }
}

func TestRemoteWorksInStartAndStop(t *testing.T) {
	inLab(t, func(l *testLab) {
		bob := l.joined("bob", noMembership)
		bob.greets()
		var call greeting
		l.joined("alice", noMembership, withHooks(func(_ context.Context, p app.Peer) {
			call = app.Remote(p, "greet", greet)
			wantGreeting(l.t, call, p.Self(), "hi")
		}, func() { wantGreeting(l.t, call, bob.byID(), "bye") })).leave()
	})
}

func TestRemoteWithABadNameFailsTheStart(t *testing.T) {
	inLab(t, func(l *testLab) {
		for name, want := range map[string]string{"greet": "in use", "a b": "letters, digits"} {
			alice := l.peer("alice", withHooks(func(_ context.Context, p app.Peer) {
				app.Remote(p, "greet", greet)
				app.Remote(p, name, greet)
			}, func() {}))
			wantError(l.t, alice.Init(l.t.Context(), l.t.Logf), nil, want)
		}
	})
}

func TestEveryOutlivesStartAndAPanicButNotStop(t *testing.T) {
	inLab(t, func(l *testLab) {
		notes, rounds := make(chan string, 9), 0
		alice := l.joined("alice", reportPanics(notes), withHooks(func(ctx context.Context, _ app.Peer) {
			app.Every(ctx, time.Second, func(ctx context.Context) {
				if rounds++; rounds == 1 {
					panic("ticked")
				}
				<-ctx.Done()
				<-time.After(time.Second)
				notes <- "done"
			})
		}, func() { notes <- "stop" }))
		<-time.After(5 * time.Second)
		notes <- "leave"
		alice.leave()
		var got []string
		for len(notes) > 0 {
			got = append(got, <-notes)
		}
		if diff := cmp.Diff([]string{"a function of app.Every", "leave", "done", "stop"}, got); diff != "" {
			l.t.Errorf("the order differs (-want +got):\n%s", diff)
		}
	})
}

func TestFaultsSelectMessageKinds(t *testing.T) {
	inLab(t, func(l *testLab) {
		alice, bob := l.joined("alice"), l.joined("bob")
		<-time.After(time.Second)
		call, _ := alice.greets(), bob.greets()
		for on, blocks := range map[string]bool{
			"alice -> bob on call:greet": true, "bob -> alice on call:greet": false, "on call:other": false,
			"bob -> alice on reply:greet": true, "alice -> bob on reply:greet": false,
			"on app": true, "on packets": true, "on streams,rpc": false,
		} {
			do("fault loss 100% "+on, alice, bob)
			ctx, cancel := context.WithTimeout(l.t.Context(), 10*time.Millisecond)
			if _, err := call(ctx, bob.byID(), "hi"); (err != nil) != blocks {
				l.t.Errorf("%s: got error %v, want an error: %t", on, err, blocks)
			}
			cancel()
			do("fault heal", alice, bob)
		}
	})
}
