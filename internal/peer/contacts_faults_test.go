package peer

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"peerlab.example/peerlab/internal/bootstrap/store/memory"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/testkit/await"
)

type keptMemory struct{ Remembered }

func (m *keptMemory) Load() (Remembered, error) { return m.Remembered, nil }
func (m *keptMemory) Save(r Remembered) error   { m.Remembered = r; return nil }

func TestContactsSurviveFaultsOfTheService(t *testing.T) {
	inLab(t, func(l *testLab) {
		l.stopService()
		l.store = memory.New(10)
		l.startService()
		kept := &keptMemory{}
		remembers := func(_ *Config, d *Deps) { d.Memory = kept }
		alice := l.joined("alice", noMembership)
		l.joined("bob", noMembership, remembers).crash()
		l.stopService()
		bob := l.joined("bob", noMembership, remembers)
		bob.wantContacts("alice bob")
		bob.crash()

		<-time.After(time.Hour)
		l.startService()
		l.joined("carol", noMembership).wantContacts("alice bob carol")
		<-time.After(31 * time.Second)
		l.roster("alice", "carol")
		if heard := strings.Join(alice.app.heard(), ", "); strings.Count(heard, "carol") != 1 {
			t.Errorf("alice has heard %q, want carol once", heard)
		}
	})
}

func TestContactsComeFromDNS(t *testing.T) {
	inLab(t, func(l *testLab) {
		inDNS := func(c *Config, d *Deps) {
			c.Listen, d.Bootstrap = network.HostOf(c.Listen)+":7800", nil
			d.Lookup = func(_ context.Context, found func(string)) error {
				for i := range 4 {
					found(fmt.Sprintf("10.0.0.%d:7800", 2+i))
				}
				return nil
			}
		}
		bob := l.joined("bob", noMembership, inDNS)
		l.joined("eve", noMembership, inDNS, func(c *Config, _ *Deps) { c.Group = "other" }).wantContacts("eve")
		l.joined("alice", noMembership, inDNS).wantContacts("bob alice")
		<-time.After(time.Minute)
		bob.wantContacts("bob alice")
	})
}

func TestPeersWaitAtTheRateLimit(t *testing.T) {
	inLab(t, func(l *testLab) {
		l.stopService()
		l.limits.MaxRate = 1
		l.startService()
		impatient := func(c *Config, _ *Deps) { c.BootstrapTimeout = 100 * time.Millisecond }
		alice, began := l.peer("alice", impatient), time.Now()
		for range 5 {
			do("init", alice)
			do("member shutdown", alice)
		}
		if took := time.Since(began); took < 2*time.Second {
			t.Errorf("five starts took %s, so the limit has not applied", took)
		}
	})
}

func TestIgnoredPeersGetAWarning(t *testing.T) {
	inLab(t, func(l *testLab) {
		var logs [3]await.Output
		logged := func(i int) func(*Config, *Deps) { return func(_ *Config, d *Deps) { d.Log = zerolog.New(&logs[i]) } }
		l.joined("worker", noMembership, logged(0))
		l.joined("worker", noMembership, logged(1))
		l.joined("member", logged(2))
		<-time.After(time.Minute)
		for i, want := range []string{"another --name", "another --name", "add --profile none"} {
			if got := logs[i].String(); strings.Count(got, want) != 1 {
				t.Errorf("got the log %s, want %q once", got, want)
			}
		}
	})
}
