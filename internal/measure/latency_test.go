package measure

import (
	"testing"
	"time"
)

func TestLatency(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name               string
		due                Due
		starts, ends, want string
	}{
		{"one end is enough", "", "a:0:x a:50:y", "b:10:x", "b 10ms, a never"},
		{"each peer numbers its own requests", "", "a:0:1 b:5:1", "b:10:1", "b 5ms, a never"},
		{"each other peer owes an end", AtOthers, "a:0:x", "a:0:x b:10:x", "b 10ms, c never"},
		{"only the origin can end it", AtOrigin, "a:0:x", "b:10:x", "a never"},
		{"an end after the deadline counts as missed", AtOrigin, "a:0:x", "a:101:x", "a never"},
		{"a retry needs no end", AtOrigin, "a:0:x a:20:x", "a:30:x", "a 30ms"},
		{"an id is used again", AtOrigin, "a:0:x a:20:x", "a:10:x", "a 10ms, a never"},
		{"a loss does not shift the order", AtOrigin, "a:0 a:200", "a:210", "a never, a 10ms"},
	} {
		run := calmRun("a", "b", "c")
		run.Extend(time.Minute)
		l := Latency{Scope: Scope{Peers: run.Peers}, Within: 100 * ms, Due: tt.due}
		if got := valuesOf(l.Take(run, marksOf(tt.starts), marksOf(tt.ends)).Parts[0]); got != tt.want {
			t.Errorf("%s: got %s, want %s", tt.name, got, tt.want)
		}
	}
}
