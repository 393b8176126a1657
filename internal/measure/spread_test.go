package measure

import (
	"fmt"
	"strconv"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/record"
)

// calmRun returns a run of a second, in which all peers are up.
func calmRun(peers ...string) *record.Run {
	run := &record.Run{Peers: peers, Duration: time.Second}
	for _, name := range peers {
		run.Lives = append(run.Lives, record.Life{Peer: name, State: record.Up, To: run.Duration})
	}
	return run
}

func spreadOver(run *record.Run, due Due) Spread {
	return Spread{Scope: Scope{Name: "s", Peers: run.Peers, From: "publish", To: "deliver"}, Field: "id", Window: 200 * ms, Due: due}
}

func TestSpreadParts(t *testing.T) {
	t.Parallel()
	run := calmRun("a", "b", "c", "d", "e")
	starts := marksOf("a:0:x b:10:y")
	ends := marksOf("a:0:x b:10:x c:20:x c:25:x c:26:x d:30:x a:35:y e:40:x")
	want := []string{
		delays:     "b 10ms, c 20ms, d 30ms, e 40ms, a 25ms, c never, d never, e never",
		reached:    "a 100%, b 25%",
		half:       "a 20ms, b never",
		last:       "a 40ms, b never",
		duplicates: "b 0, c 2, d 0, e 0, a 0, c 0, d 0, e 0",
	}
	got := spreadOver(run, "").Take(run, starts, ends).Parts
	for i, m := range got {
		if wantWarnings(t, m); valuesOf(m) != want[i] {
			t.Errorf("%s is %s, want %s", m.Name, valuesOf(m), want[i])
		}
	}
	if m := got[delays]; m.Missed != 3 || m.Mean != record.Never || m.P50 != record.Number(30*ms) || got[reached].Mean != 0.625 {
		t.Errorf("got %s and %s, want 3 missed of 8", m, got[reached])
	}
}

func TestSpreadAmongThousands(t *testing.T) {
	t.Parallel()
	peers := []string{"a", "b"}
	for i := range 1999 {
		peers = append(peers, "p"+strconv.Itoa(i))
	}
	run := calmRun(peers...)
	m := spreadOver(run, AtOthers).Take(run, marksOf("a:0:x"), marksOf("b:10:x b:20:x b:30:x p1:10:x")).Parts[duplicates]
	if len(m.Samples) != 2 || m.Count != 2000 || m.Mean != 0.001 || m.Max != 2 {
		t.Errorf("got %s in %d samples, want 2000 values in two", m, len(m.Samples))
	}
}

func TestSpreadDelays(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name               string
		due                Due
		starts, ends, want string
		warnings           []string
	}{
		{"nothing arrives", "", "a:0:x", "", "b never", nil},
		{"a late delivery is missed", "", "a:0:x", "b:201:x", "b never", []string{"late ends: 1"}},
		{"the end cuts a window short", "", "a:0:x a:801:y", "b:5:x b:802:y", "b 5ms", []string{"open windows: 1"}},
		{"a line of a log may be read early", "", "a:50:x", "b:40:x", "b 0s", nil},
		{"an old delivery does not count", "", "a:500:x", "b:40:x", "b never", []string{"ends without a start: 1"}},
		{"a key is used again", "", "a:0:x a:300:x", "b:5:x", "b 5ms, b never", nil},
		{"a start is repeated", "", "a:0:x a:100:x", "b:110:x", "b 110ms", []string{"repeated starts: 1"}},
		{"events lack the field", "", "a:0:x a:1", "b:5:x b:6", "b 5ms", []string{"publish events, which have no field id", "deliver events"}},
		{"only the origin delivers", "", "a:0:x", "a:0:x", "b never", []string{"broadcasts that reached nobody"}},
		{"only the origin delivers, later", AtOthers, "a:0:x", "a:50:x", "b never", nil},
		{"lookups", "", "a:0:x b:10:y", "a:30:x", "a 30ms, b never", []string{"count as lookups"}},
		{"a lookup ends at once", AtOrigin, "a:0:x", "a:0:x", "a 0s", nil},
		{"two peers look for one key", AtOrigin, "a:0:x b:10:x", "b:30:x", "a never, b 20ms", nil},
		{"one peer looks twice", AtOrigin, "a:0:x a:10:x a:90:x", "a:30:x a:50:x", "a 30ms, a 40ms, a never", nil},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			run := calmRun("a", "b")
			got := spreadOver(run, tt.due).Take(run, marksOf(tt.starts), marksOf(tt.ends)).Parts[delays]
			if valuesOf(got) != tt.want {
				t.Errorf("got %s, want %s", valuesOf(got), tt.want)
			}
			wantWarnings(t, got, tt.warnings...)
		})
	}
}

// TestDueOnlyWhereUp has a window from 100 to 300 ms.
func TestDueOnlyWhereUp(t *testing.T) {
	t.Parallel()
	run := calmRun("origin", "calm")
	run.Peers = append(run.Peers, "dies", "restarts", "slow", "earlier", "later", "absent")
	run.Lives = append(run.Lives,
		record.Life{Peer: "dies", Ready: ms, To: 299 * ms, End: "kill"},
		record.Life{Peer: "restarts", Ready: ms, To: 150 * ms, End: "kill"},
		record.Life{Peer: "restarts", From: 160 * ms, Ready: 170 * ms, To: time.Second},
		record.Life{Peer: "slow", From: ms, Ready: 101 * ms, To: time.Second},
		record.Life{Peer: "earlier", Ready: ms, To: 50 * ms, End: "kill"},
		record.Life{Peer: "earlier", From: 60 * ms, Ready: 70 * ms, To: time.Second},
		record.Life{Peer: "later", Ready: ms, To: 301 * ms, End: "kill"},
	)
	got := spreadOver(run, "").Take(run, marksOf("origin:100:x"), marksOf("calm:110:x dies:110:x")).Parts[delays]
	if want := "calm 10ms, earlier never, later never"; valuesOf(got) != want {
		t.Errorf("got %s, want %s", valuesOf(got), want)
	}
}

func TestWhyNoSpread(t *testing.T) {
	t.Parallel()
	run := calmRun("a")
	for starts, want := range map[string]string{
		"":        "no matching publish event",
		"a:20":    "no publish event has a field id",
		"a:0:x":   "no matching publish event after the warm-up",
		"a:900:x": "no measurement window has closed",
		"a:20:x":  "no key was expected at a peer that stayed up",
	} {
		s := spreadOver(run, "")
		s.Since = 10 * ms
		if got := s.Take(run, marksOf(starts), nil).Parts[reached].Why; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// BenchmarkSpread shows that the time for each delivery does not grow with their number.
func BenchmarkSpread(b *testing.B) {
	for _, n := range []int{100, 1000, 10_000} {
		b.Run(fmt.Sprint(n, " peers"), func(b *testing.B) {
			var peers []string
			for i := range n {
				peers = append(peers, "p"+strconv.Itoa(i))
			}
			var starts, ends []Mark
			for key := range 100 {
				start := Mark{Peer: "p0", At: time.Duration(key) * ms, Text: strconv.Itoa(key)}
				starts = append(starts, start)
				for i, name := range peers {
					ends = append(ends, Mark{Peer: name, At: start.At + time.Duration(i), Text: start.Text})
				}
			}
			run := calmRun(peers...)
			for b.Loop() {
				spreadOver(run, "").Take(run, starts, ends)
			}
			b.ReportMetric(float64(b.Elapsed())/float64(b.N*len(ends)), "ns/delivery")
		})
	}
}
