package peer

import (
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"peerlab.example/peerlab/internal/testkit/await"
)

// TestStatus checks that the output of status changes when peers join and crash, and when the
// bootstrap service stops.
func TestStatus(t *testing.T) {
	inLab(t, func(l *testLab) {
		alice := l.peer("alice")
		check := func(want ...string) {
			t.Helper()
			status := alice.mustDo("status")
			for _, field := range want {
				if !strings.Contains(status, field) {
					t.Errorf("%s is not in\n%s", field, status)
				}
			}
		}
		check(`"name":"alice"`, `"state":"configured"`, `"members":"none; init joins the group"`, `"profile":"fast"`,
			`"bootstrap":"`+serviceAddr+`, reachable"`, `"apps":["notes stopped"]`, `"faults":"none"`)
		alice.mustInit()
		check(`"state":"joined"`, `"members":"1 alive, only this peer"`, `"apps":["notes running"]`)
		bob := l.joined("bob")
		alice.sees("alice", "bob")
		alice.mustDo("fault loss 1%")
		check(`"members":"2 alive"`, `"faults":"1; fault list shows them"`)
		bob.crash()
		alice.sees("alice")
		l.stopService()
		check(`"members":"1 alive, 1 lost"`, `"bootstrap":"`+serviceAddr+", not reachable: ")
		l.startService()
	})
}

// TestOutageIsLoggedOnce checks that each outage of the bootstrap service adds one line to the log,
// however often the peer tries again.
func TestOutageIsLoggedOnce(t *testing.T) {
	inLab(t, func(l *testLab) {
		var log await.Output
		l.joined("alice", func(_ *Config, d *Deps) { d.Log = zerolog.New(&log) })
		for outage := 1; outage <= 2; outage++ {
			l.stopService()
			<-time.After(5 * time.Minute)
			if got := strings.Count(log.String(), "the bootstrap service is not responding"); got != outage {
				t.Errorf("%d lines about %d outages:\n%s", got, outage, log.String())
			}
			l.startService()
			<-time.After(5 * time.Minute)
		}
	})
}
