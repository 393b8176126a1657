package machine

import (
	"testing"
	"time"
)

// TestUnplug lets alice die without a word after a second. bob's keep-alive asks every 15 s.
func TestUnplug(t *testing.T) {
	const timedOut, reset = "connection timed out", "connection reset by peer"
	for _, c := range []struct {
		name, habits string
		lasts        time.Duration
		when, err    string
	}{
		{"the keep-alive gives up", "", time.Hour, "2m30s", timedOut},
		{"a probe reaches the new machine", "", 20 * time.Second, "30s", reset},
		{"data reaches the new machine", "writes", 20 * time.Second, "20s", reset},
	} {
		t.Run(c.name, func(t *testing.T) {
			l, server := greeted(t, c.habits)
			server.Machine.Unplug()
			server.Kill()
			l.Run(3 * time.Second)
			fork := l.Fork()
			defer fork.Close()
			for _, w := range []*World{l.World, fork} {
				w.Run(c.lasts)
				w.Machine(alice).PlugIn()
				w.Run(2 * time.Hour)
				l.want(t, c.when+` bob: "hello 10.0.0.2" `+c.err)
			}
		})
	}
}
