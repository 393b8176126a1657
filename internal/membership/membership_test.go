package membership

import (
	"context"
	"crypto/cipher"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"go.uber.org/goleak"

	"peerlab.example/peerlab/app"
)

// TestMain ignores the last probe of memberlist (v0.7.0), which may outlive the shutdown by one
// probe interval.
func TestMain(m *testing.M) {
	goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction("github.com/hashicorp/memberlist.(*Memberlist).probeNode"))
}

func TestJoinAndLeave(t *testing.T) {
	t.Parallel()
	inLab(t, "lan", func(t *testing.T, l *lab) {
		p := l.group("alice", "bob", "carol")
		if err := p[2].Leave(t.Context()); err != nil {
			t.Fatal(err)
		}
		for _, other := range p[:2] {
			if err := other.sees(app.Left, "carol"); err != nil {
				t.Errorf("right after Leave: %v", err)
			}
		}
		_ = p[2].Close()
		<-time.After(time.Minute)
		if err := p[0].reported("carol", "joined left"); err != nil {
			t.Error(err)
		}
	})
}

func TestCrash(t *testing.T) {
	t.Parallel()
	for _, profile := range Profiles() {
		t.Run(profile, func(t *testing.T) {
			t.Parallel()
			inLab(t, profile, func(t *testing.T, l *lab) {
				p := l.group("alice", "bob", "carol", "dave")
				start := time.Now()
				p[3].kill()
				for _, other := range p[:3] {
					l.eventually(3*time.Minute, func() error { return other.sees(app.Lost, "dave") })
				}
				t.Logf("all nodes list dave as lost after %s", time.Since(start))
				suspected := 0
				for _, other := range p[:3] {
					// A peer may learn that dave is dead before it learns of the suspicion.
					switch got := other.events("dave"); got {
					case "joined suspected lost":
						suspected++
					case "joined lost":
					default:
						t.Errorf("events about dave at %s: got %q, want joined lost, or joined suspected lost", other.Self().Name, got)
					}
				}
				if suspected == 0 {
					t.Error("nobody suspected dave")
				}
			})
		})
	}
}

func TestLostAndLeftDiffer(t *testing.T) {
	t.Parallel()
	inLab(t, "fast", func(t *testing.T, l *lab) {
		p := l.group("alice", "bob", "carol", "dave", "erin")
		p[3].kill()
		if err := p[4].Leave(t.Context()); err != nil {
			t.Fatal(err)
		}
		_ = p[4].Close()
		for _, other := range p[:3] {
			l.eventually(time.Minute, func() error { return other.sees(app.Lost, "dave") })
			l.eventually(time.Minute, func() error { return other.sees(app.Left, "erin") })
		}
	})
}

// TestForgedLeave checks that nodes ignore the leave message of memberlist itself, because anyone
// can forge it.
func TestForgedLeave(t *testing.T) {
	t.Parallel()
	inLab(t, "lan", func(t *testing.T, l *lab) {
		p := l.group("alice", "bob", "carol")
		if err := p[2].Memberlist().Leave(10 * time.Second); err != nil {
			t.Fatal(err)
		}
		<-time.After(time.Minute)
		if err := p[0].reported("carol", "joined"); err != nil {
			t.Error(err)
		}
		p[2].kill()
		l.eventually(time.Minute, func() error { return p[0].reported("carol", "joined suspected lost") })
	})
}

func TestSuspicionIsRefuted(t *testing.T) {
	t.Parallel()
	for name, keys := range map[string]func() []cipher.AEAD{"plain": nil, "sealed": keys("a")} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inLab(t, "lan", func(t *testing.T, l *lab) {
				// Peers probe in a random order, so dave may hear of the suspicion only after seconds.
				change := func(c *Config) { c.Keys, c.Tuning.SuspicionMult = keys, 30 }
				var p []*peer
				for _, name := range []string{"alice", "bob", "carol", "dave"} {
					p = append(p, l.start(name, change))
					p[len(p)-1].join(p[0])
				}
				for _, x := range p {
					l.eventually(time.Minute, func() error { return x.sees(app.Alive, "alice", "bob", "carol", "dave") })
				}
				l.net.Partition([]string{p[3].ip})
				for _, x := range p[:3] {
					l.eventually(time.Minute, func() error { return x.sees(app.Suspect, "dave") })
				}
				l.net.Heal()
				for _, x := range p[:3] {
					l.eventually(time.Minute, func() error { return x.sees(app.Alive, "alice", "bob", "carol", "dave") })
					if err := x.reported("dave", "joined suspected recovered"); err != nil {
						t.Error(err)
					}
				}
			})
		})
	}
}

func TestCloseDuringJoin(t *testing.T) {
	t.Parallel()
	inLab(t, "wan", func(t *testing.T, l *lab) {
		a, b := l.start("alice"), l.start("bob")
		l.net.Partition([]string{a.ip})
		done := make(chan error, 1)
		go func() {
			_, err := b.Join(context.Background(), []string{a.Addr()})
			done <- err
		}()
		<-time.After(time.Second)
		start := time.Now()
		if err := b.Close(); err != nil {
			t.Error(err)
		}
		if err := <-done; err == nil || time.Since(start) > 100*time.Millisecond {
			t.Errorf("Join returned %v, %s after Close; want an error within 100ms", err, time.Since(start))
		}
	})
}

func TestJoinContext(t *testing.T) {
	t.Parallel()
	inLab(t, "wan", func(t *testing.T, l *lab) {
		a, b := l.start("alice"), l.start("bob")
		l.net.Partition([]string{a.ip})
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		start := time.Now()
		if _, err := b.Join(ctx, []string{a.Addr()}); !errors.Is(err, context.DeadlineExceeded) || time.Since(start) != time.Second {
			t.Errorf("Join returned %v after %s, want DeadlineExceeded after 1s", err, time.Since(start))
		}
	})
}

// TestJoinEndsWhenSeedKnowsNewcomer makes the seed slow, and then so slow that Join gives up waiting.
func TestJoinEndsWhenSeedKnowsNewcomer(t *testing.T) {
	t.Parallel()
	inLab(t, "lan", func(t *testing.T, l *lab) {
		seed, b, c := l.start("seed"), l.start("b"), l.start("c")
		seed.queue.put(func() { <-time.After(answerTimeout / 2) })
		b.join(seed)
		if err := seed.sees(app.Alive, "seed", "b"); err != nil {
			t.Errorf("right after Join: %v", err)
		}
		thaw := make(chan struct{})
		seed.queue.put(func() { <-thaw })
		c.join(seed) // returns, although the seed is busy
		close(thaw)
		l.eventually(time.Second, func() error { return seed.sees(app.Alive, "seed", "b", "c") })
	})
}

func TestGroupsDoNotMix(t *testing.T) {
	t.Parallel()
	inLab(t, "lan", func(t *testing.T, l *lab) {
		a := l.start("alice")
		b := l.start("bob", func(c *Config) { c.Group = "other" })
		if n, err := b.Join(t.Context(), []string{a.Addr()}); n != 0 || err == nil || !strings.Contains(err.Error(), "another group") {
			t.Errorf("joined %d, %v; want a refusal that names the reason", n, err)
		}
		<-time.After(time.Minute)
		if err := errors.Join(a.sees(app.Alive, "alice"), b.sees(app.Alive, "bob")); err != nil {
			t.Error(err)
		}
	})
}

func TestJoinWithoutAnswer(t *testing.T) {
	t.Parallel()
	inLab(t, "lan", func(t *testing.T, l *lab) {
		a, b := l.start("alice"), l.start("bob")
		l.net.Partition([]string{a.ip}, []string{b.ip})
		start := time.Now()
		n, err := b.Join(t.Context(), []string{a.Addr(), "10.0.0.77:1", a.Addr(), b.Addr()})
		if n != 0 || err == nil {
			t.Errorf("joined %d, %v; want 0 and an error", n, err)
		}
		if got := time.Since(start); got > 3*time.Second {
			t.Errorf("Join took %s, want about the dial timeout", got)
		}
		for _, addr := range []string{a.Addr(), "10.0.0.77:1"} {
			if !strings.Contains(err.Error(), addr) {
				t.Errorf("error %q does not name %s", err, addr)
			}
		}
		l.net.Heal()
		if n, err := b.Join(t.Context(), []string{"10.0.0.77:1", a.Addr()}); n != 1 || err != nil {
			t.Errorf("joined %d, %v; want 1 and no error", n, err)
		}
	})
}

func TestSetMeta(t *testing.T) {
	t.Parallel()
	inLab(t, "lan", func(t *testing.T, l *lab) {
		p := l.group("alice", "bob")
		if err := p[1].SetMeta(t.Context(), []string{"chat"}); err != nil {
			t.Fatal(err)
		}
		l.eventually(10*time.Second, func() error { return p[0].reported("bob", "joined updated") })
		m := p[0].Members()[1]
		if m.RPCAddr != p[1].ip+":7000" || !m.Runs("chat") || m.Self {
			t.Errorf("alice sees bob as %+v; want gRPC port 7000, the application chat and Self false", m)
		}
		if me := p[1].Self(); me.RPCAddr != p[1].ip+":7000" || !me.Runs("chat") || !me.Self {
			t.Errorf("bob sees itself as %+v; want gRPC port 7000, the application chat and Self true", me)
		}
		l.eventually(time.Minute, func() error {
			if m := p[0].Members()[1]; m.RTT < 0 {
				return fmt.Errorf("the round-trip time of bob is %s", m.RTT)
			}
			return nil
		})
		if err := p[1].SetMeta(t.Context(), slices.Repeat([]string{strings.Repeat("long", 10)}, 20)); !errors.Is(err, ErrTooLarge) {
			t.Errorf("got %v, want ErrTooLarge", err)
		}
		if err := p[1].SetMeta(t.Context(), []string{"evil\x1b[2J"}); err == nil {
			t.Error("an application with control characters was announced")
		}
	})
}

func TestCallsInOddOrder(t *testing.T) {
	t.Parallel()
	inLab(t, "lan", func(t *testing.T, l *lab) {
		p := l.prepare("alice")
		if p.Addr() == "" || p.Self().Addr != p.Addr() || len(p.Members()) != 1 {
			t.Errorf("after Listen: Addr is %q and Self is %+v; want the same address in both, and one member", p.Addr(), p.Self())
		}
		if _, err := p.Join(t.Context(), []string{"10.0.0.1:1"}); !errors.Is(err, ErrNotRunning) {
			t.Errorf("Join before Start: got %v, want ErrNotRunning", err)
		}
		if err := p.Broadcast("chat", nil); !errors.Is(err, ErrNotRunning) {
			t.Errorf("Broadcast before Start: got %v, want ErrNotRunning", err)
		}
		if err := p.Leave(t.Context()); err != nil {
			t.Errorf("Leave before Start: %v", err)
		}
		for range 2 {
			if err := p.Start(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		for range 2 {
			if err := p.Leave(t.Context()); err != nil {
				t.Error(err)
			}
		}
		for range 2 {
			if err := p.Close(); err != nil {
				t.Error(err)
			}
		}
		if err := p.Leave(t.Context()); err != nil {
			t.Errorf("Leave after Close: %v", err)
		}
		if err := p.Start(t.Context()); !errors.Is(err, ErrNotRunning) && err != nil {
			t.Errorf("Start after Close: %v", err)
		}
		unstarted := l.prepare("bob")
		if err := unstarted.Close(); err != nil {
			t.Error(err)
		}
		taken := l.prepare("carol")
		taken.cfg.BindAddr = taken.Addr()
		if _, err := Listen(t.Context(), taken.cfg, l.net.Host(taken.ip), zerolog.Nop()); err == nil || !strings.Contains(err.Error(), taken.Addr()) {
			t.Errorf("Listen on a port in use: %v, want an error with the address", err)
		}
	})
}
