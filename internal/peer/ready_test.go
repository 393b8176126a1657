package peer

import (
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/testkit/await"
)

func (p *testPeer) isReady(want bool) {
	p.lab.t.Helper()
	if err := p.Ready(); (err == nil) != want {
		p.lab.t.Errorf("%s: Ready returns %v, want ready=%v", p.Name(), err, want)
	}
}

func inGroup(name string) func(*Config, *Deps) { return func(c *Config, _ *Deps) { c.Group = name } }

// TestReadyAlone starts alice at addrA. A peer of another group is at addrB, and nobody at addrC.
func TestReadyAlone(t *testing.T) {
	for name, test := range map[string]struct {
		listed        []string
		mute, cut     bool
		atOnce, later bool
		log           string
	}{
		"DNS lists only the peer":       {listed: []string{addrA}, atOnce: true, later: true},
		"DNS has no records":            {later: true},
		"the others have not started":   {listed: []string{addrA, addrC}, later: true},
		"one question gets no answer":   {listed: []string{addrA}, mute: true, later: true},
		"DNS is down":                   {mute: true, log: "DNS lookup failed"},
		"DNS lists only a closed port":  {listed: []string{addrC}},
		"the seed refuses":              {listed: []string{addrA, addrB}, log: "another group"},
		"the seed is behind a firewall": {listed: []string{addrA, addrB}, cut: true, log: "i/o timeout"},
	} {
		t.Run(name, func(t *testing.T) {
			inLab(t, func(l *testLab) {
				l.joined("bob", l.inZone(&zone{}, addrB), inGroup("other"))
				l.peer("idle", l.inZone(&zone{}, addrC)) // its machine runs, but its gossip port is closed
				log := &await.Output{}
				alice := l.peer("alice", l.inZone(&zone{addrs: test.listed, mute: test.mute}, addrA), logTo(log))
				if test.cut {
					do("fault partition", alice)
				}
				alice.isReady(false)
				alice.mustInit()
				alice.isReady(test.atOnce)
				<-time.After(time.Minute)
				alice.isReady(test.later)
				if !strings.Contains(log.String(), test.log) {
					t.Errorf("got the log %s, want %q in it", log, test.log)
				}
			})
		})
	}
}

// TestReadyAfterCachedAnswer starts all peers at once. For 30 s, DNS says that the name does not exist.
func TestReadyAfterCachedAnswer(t *testing.T) {
	inLab(t, func(l *testLab) {
		z := &zone{}
		all := []*testPeer{l.joined("alice", l.inZone(z, addrA)), l.joined("bob", l.inZone(z, addrB))}
		<-time.After(30 * time.Second)
		for _, p := range all {
			p.isReady(false)
		}
		z.list(addrA, addrB, addrC) // the third has crashed
		<-time.After(8 * time.Second)
		for _, p := range all {
			p.isReady(true)
		}
	})
}

func TestFirstPeerStaysReady(t *testing.T) {
	inLab(t, func(l *testLab) {
		z := &zone{addrs: []string{addrA}}
		alice := l.joined("alice", l.inZone(z, addrA))
		z.list(addrA, addrB)
		bob := l.joined("bob", l.inZone(z, addrB), inGroup("other"))
		<-time.After(time.Minute)
		alice.isReady(true)
		bob.isReady(false)
		alice.leave()
		alice.isReady(false)
	})
}

func TestReadyWithRoster(t *testing.T) {
	inLab(t, func(l *testLab) {
		alice := l.joined("alice")
		alice.isReady(true)
		bob := l.peer("bob")
		do("fault partition", alice, bob) // the service stays reachable
		bob.mustInit()
		<-time.After(time.Minute)
		alice.isReady(true)
		bob.isReady(false)
		alice.crash() // her lease ends, so bob is the first
		<-time.After(5 * time.Minute)
		bob.isReady(true)
	})
}
