package interp

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/record"
)

// runSlowly runs a suite whose peers need a second to start, and in which bob never ends by himself.
func runSlowly(t *testing.T, src string) (r *result, out string) {
	t.Helper()
	opt := testOptions{RunOptions: RunOptions{Seed: 1, RunnerName: "sim"}, CheckedFor: "sim"}
	opt.Prepare = func(r *fakeRunner) { r.startTakes, r.stubborn = time.Second, map[string]bool{"bob": true} }
	l, r, err := runSuite(t, "peers alice bob\nall init\n"+src, opt, nil)
	if err != nil {
		t.Fatalf("%q: %v\n%s", src, err, l.out.String())
	}
	return r, l.out.String()
}

// endings returns how each process of a peer has ended, and how long it has lived, in tenths of a second.
func endings(r *result, name string) (out []string) {
	for _, l := range r.Lives {
		if l.Peer == name {
			out = append(out, strings.TrimSpace(fmt.Sprint((l.To-l.From).Round(100*time.Millisecond), " ", l.End, " ", l.Interrupted)))
		}
	}
	return out
}

// TestInterruptions checks the lives of a peer. If a peer is killed before it attaches,
// its life lasts 100 ms longer.
func TestInterruptions(t *testing.T) {
	t.Parallel()
	const back = "\nexpect all within 1ms members alive = 2\nlab kill all"
	for _, c := range []struct {
		src, peer string
		want      []string
	}{
		{"lab kill alice 300ms into start\nlab kill bob", "alice", []string{"1s kill", "400ms kill start"}},
		{"lab kill alice\nlab kill alice torn 300ms into start\nlab kill bob", "alice", []string{"1s kill", "400ms kill start"}},
		{"lab kill bob 300ms into stop", "bob", []string{"1.3s kill stop"}},
		{"faults for 2s\nlab kill alice 300ms into start at 1s for 1ms\nend" + back, "alice", []string{"2s kill", "400ms kill start", "1s kill"}},
		{"faults for 2s\nlab kill bob 300ms into stop at 1s for 1s\nend" + back, "bob", []string{"2.3s kill stop", "1s kill"}},
	} {
		r, out := runSlowly(t, c.src)
		if d := cmp.Diff(c.want, endings(r, c.peer)); d != "" || !r.OK() {
			t.Errorf("%q: processes (-want +got):\n%s\n%s", c.src, d, out)
		}
	}
}

// TestInterruptionComesTooLate checks that a line fails then, and that a block warns.
func TestInterruptionComesTooLate(t *testing.T) {
	t.Parallel()
	for _, phase := range []string{"start", "stop"} {
		line, why := "lab kill alice 2s into "+phase, "the "+phase+" of alice finished before the kill, which was due after 2s"
		want := "the kill came too late: " + why
		if r, out := runSlowly(t, line); r.Steps[1].Result != record.Inconclusive || !strings.Contains(out, want) {
			t.Errorf("%s: got\n%s\nwant a failure with %q", line, out, want)
		}
		want = "interrupted nothing: " + why
		r, out := runSlowly(t, "faults for 2s\n"+line+" at 1s for 1s\nend\nexpect all within 1ms members alive = 2\nlab kill bob")
		if gaps := gapsOfSteps(r); !r.OK() || len(gaps) != 1 || !strings.Contains(gaps[0], want) {
			t.Errorf("%s in a block: got\n%s\nwant a warning with %q", line, out, want)
		}
	}
}

// TestInterruptedPeerStaysDown checks that the record has no time between the two kills in which the peer is up.
func TestInterruptedPeerStaysDown(t *testing.T) {
	t.Parallel()
	r, out := runSlowly(t, "faults for 2s\nlab kill alice 300ms into start at 1s for 1ms\nend\nexpect alice members alive = 9")
	kills := slices.DeleteFunc(r.Until(r.Duration).Episodes(), func(e record.Episode) bool { return e.Down != "alice" })
	if len(kills) != 2 || kills[0].To != kills[1].From || !strings.Contains(out, "kill alice (power cut, during its start)") {
		t.Errorf("got the episodes %+v, and\n%s", kills, out)
	}
}

// TestChaosRepeatsAsBlock covers the kinds that do more than one thing to a peer.
func TestChaosRepeatsAsBlock(t *testing.T) {
	t.Parallel()
	for kind, want := range map[string][]string{
		"stop": {"stop "}, "interrupt": {"into start", "into stop"}, "outage": {"partition ", "kill "},
	} {
		const end = "\nexpect all within 1ms members alive = 2\nlab kill all"
		drawn, out := runSlowly(t, "lab chaos "+kind+" longest 9s for 2m"+end)
		faults := strings.Join(timedFaults(drawn), "\n")
		if !drawn.OK() || slices.ContainsFunc(want, func(text string) bool { return !strings.Contains(faults, text) }) {
			t.Errorf("%s: got\n%s\n%s\nwant a pass with %q", kind, faults, out, want)
		}
		plain, _ := runSlowly(t, "faults for 2m\n"+faults+"\nend"+end)
		for _, name := range []string{"alice", "bob"} {
			if d := cmp.Diff(lives(drawn, name), lives(plain, name)); d != "" {
				t.Errorf("%s: processes of %s (-chaos +block):\n%s", kind, name, d)
			}
		}
	}
}

// TestChaosToleratesAPeerThatDoesNotEnd checks that a peer that ignores a stop causes only a warning.
func TestChaosToleratesAPeerThatDoesNotEnd(t *testing.T) {
	t.Parallel()
	r, out := runSlowly(t, "lab chaos stop at bob for 30s\nlab kill bob")
	if !r.OK() || !strings.Contains(out, "bob did not exit within 10s") {
		t.Errorf("got\n%s\nwant a pass with a warning", out)
	}
	if r, out := runSlowly(t, "lab chaos stop at once at bob for 1s\nlab kill bob"); !r.OK() || r.Steps[1].Duration > 7*time.Second {
		t.Errorf("got\n%s\nwant a kill after 5s", out)
	}
}

func TestOutageLine(t *testing.T) {
	t.Parallel()
	r := runSeed(t, 2, "peers alice bob carol\nall init\nrepeat 2\nlab outage alice | bob for 1m\nend")
	want := []string{
		"lab partition alice | bob at 0s for 1m0s", "lab kill alice,bob at 45s for 1ms",
		"lab partition alice | bob at 1m0s for 1m0s", "lab kill alice,bob at 1m45s for 1ms",
	}
	if d := cmp.Diff(want, timedFaults(r)); d != "" || len(lives(r, "bob")) != 3 || len(lives(r, "carol")) != 1 {
		t.Errorf("got the processes %+v; faults (-want +got):\n%s", r.Lives, d)
	}
}
