package peer

import (
	"context"
	"errors"
	"io"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/testkit/await"
)

// zone is one name in DNS.
type zone struct {
	mu    sync.Mutex
	addrs []string // guarded by mu
	mute  bool     // guarded by mu; one more question gets no answer
}

func (z *zone) set(mute bool, addrs ...string) {
	z.mu.Lock()
	defer z.mu.Unlock()
	z.addrs, z.mute = addrs, mute
}

func (z *zone) list(addrs ...string) { z.set(false, addrs...) }

func (z *zone) lookup(ctx context.Context, found func(string)) error {
	z.mu.Lock()
	addrs, mute := z.addrs, z.mute
	z.mu.Unlock()
	for _, a := range addrs {
		found(a)
	}
	if mute {
		<-ctx.Done()
		return errors.New("i/o timeout")
	}
	return nil
}

// The gossip addresses of peers that use a zone.
const addrA, addrB, addrC = "10.0.1.1:7946", "10.0.1.2:7946", "10.0.1.3:7946"

// inZone makes a peer gossip at addr, and find members in z.
func (l *testLab) inZone(z *zone, addr string) func(*Config, *Deps) {
	return func(c *Config, d *Deps) {
		c.Gossip, c.Listen, c.BootstrapAddr = addr, ipOf(addr)+":0", "dns:shop.test:7946"
		d.Faults, d.Bootstrap, d.Lookup = l.at(ipOf(addr)), nil, z.lookup
	}
}

func ipOf(addr string) string { return boundIP(addr).String() }

func logTo(log *await.Output) func(*Config, *Deps) {
	return func(_ *Config, d *Deps) { d.Log = zerolog.New(log).Level(zerolog.WarnLevel) }
}

// TestReusedAddress gives the address of a crashed member to another deployment of the same group.
func TestReusedAddress(t *testing.T) {
	for name, listed := range map[string][]string{"all are listed": {addrA}, "the survivor is not listed": nil} {
		t.Run(name, func(t *testing.T) {
			inLab(t, func(l *testLab) {
				live, memory := &zone{}, &testMemory{}
				live.list(append(listed, addrB)...)
				alice, bob := l.joined("alice", l.inZone(live, addrA), remembering(memory)), l.joined("bob", l.inZone(live, addrB))
				alice.sees("alice", "bob")
				l.joined("carol", l.inZone(live, addrC)) // with company, alice seldom asks DNS
				alice.sees("alice", "bob", "carol")
				<-time.After(time.Second)
				saved, _ := memory.Load()
				bob.crash()
				<-time.After(18 * time.Second) // gossip to bob ends
				live.list(listed...)
				stranger := l.joined("stranger", l.inZone(&zone{}, addrB))
				<-time.After(time.Minute)
				alice.sees("alice", "carol")

				alice.crash()
				l.joined("alice", l.inZone(live, addrA), remembering(&testMemory{kept: saved}))
				<-time.After(time.Minute)
				stranger.sees("stranger")
			})
		})
	}
}

// TestSplitsHealWithDNS separates bob from carol. alice has crashed before.
func TestSplitsHealWithDNS(t *testing.T) {
	for name, test := range map[string]struct {
		before, during []string
		down           bool
	}{
		"both sides are listed":     {before: []string{addrA, addrB, addrC}, during: []string{addrB, addrC}},
		"one side is dropped":       {before: []string{addrA, addrB, addrC}, during: []string{addrB}},
		"DNS is down":               {before: []string{addrA, addrB, addrC}, down: true},
		"only a dead seed is named": {before: []string{addrA}, during: []string{addrA}},
	} {
		t.Run(name, func(t *testing.T) {
			inLab(t, func(l *testLab) {
				z := &zone{addrs: test.before}
				alice := l.joined("alice", l.inZone(z, addrA))
				bob, carol := l.joined("bob", l.inZone(z, addrB)), l.joined("carol", l.inZone(z, addrC))
				bob.sees("alice", "bob", "carol")
				alice.crash()
				do("fault partition bob | carol", bob, carol)
				z.set(test.down, test.during...)
				<-time.After(2 * time.Minute)
				bob.sees("bob")
				bob.isReady(true)
				do("fault heal", bob, carol)
				bob.sees("bob", "carol")
				carol.sees("bob", "carol")
			})
		})
	}
}

func TestPartialAnswer(t *testing.T) {
	inLab(t, func(l *testLab) {
		z := &zone{addrs: []string{addrA}, mute: true}
		l.joined("alice", l.inZone(z, addrA))
		bob := l.peer("bob", l.inZone(z, addrB))
		ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout/2)
		defer cancel()
		if err := bob.Init(ctx, t.Logf); err != nil || bob.Alive() != 2 {
			t.Errorf("got the error %v and %d members, want none and 2", err, bob.Alive())
		}
	})
}

func TestErrorsSpeakOfDNS(t *testing.T) {
	inLab(t, func(l *testLab) {
		const want = "DNS has no records for dns:shop.test:7946"
		log := &await.Output{}
		alice := l.walker("alice", l.inZone(&zone{}, addrA), logTo(log))
		for line, want := range map[string]string{"init --min-members 2": want, "bootstrap list": "finds members in DNS"} {
			if err := alice.run.Execute(context.Background(), line, &app.Env{Out: io.Discard}).Err; err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: got the error %v, want %q in it", line, err, want)
			}
		}
		if got := alice.bootstrapStatus(context.Background()); !strings.Contains(got, want) {
			t.Errorf("status: got %q, want %q in it", got, want)
		}
		<-time.After(time.Minute)
		if strings.Count(log.String(), want) != 1 {
			t.Errorf("got the log %s, want %q in it once", log, want)
		}
	})
}
