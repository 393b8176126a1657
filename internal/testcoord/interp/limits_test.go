package interp

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testkit/property"
)

// absence is a time in which a fault has taken a peer down.
type absence struct {
	peer     string
	from, to time.Duration
}

func stepAt(r *result, line int) record.Step {
	return r.Steps[slices.IndexFunc(r.Steps, func(s record.Step) bool { return s.Line == line })]
}

// absences returns what the timed faults of a run have done. Fake peers start at once.
func absences(r *result) (out []absence) {
	for _, f := range r.TimedFaults {
		var peers []string
		if rule, err := network.ParseFault(f.What); err == nil {
			peers = chaos.CutOff(r.Peers, rule)
		} else {
			peers = strings.Split(strings.Fields(f.What)[1], ",")
		}
		from := stepAt(r, f.Line).Start + f.At
		for _, name := range peers {
			out = append(out, absence{name, from, from + f.For})
		}
	}
	return out
}

func downAt(all []absence, at, recovery time.Duration) (down []string) {
	for _, a := range all {
		if a.from <= at && at < a.to+recovery && !slices.Contains(down, a.peer) {
			down = append(down, a.peer)
		}
	}
	return down
}

// TestLimitsOfSeveralLines checks that no fault of any line breaks the limit of a line that runs.
func TestLimitsOfSeveralLines(t *testing.T) {
	t.Parallel()
	type limit struct {
		most     int
		recovery time.Duration
	}
	property.Check(t, func(rt *rapid.T) {
		of := func(choices ...string) string { return rapid.SampledFrom(choices).Draw(rt, "words") }
		src, limits := "peers p[1..5]\nall init\n", map[int]limit{}
		for i := range rapid.IntRange(1, 3).Draw(rt, "lines") {
			src += of("lab sleep 1ms\n", "lab sleep 1s\n", "\n") + "lab chaos " + of("kill", "freeze", "partition", "kill,partition,loss") +
				of("", " every 300ms", " at once") + of("", " at p1", " at p2,p3,p4")
			if l := (limit{rapid.IntRange(0, 3).Draw(rt, "most"), time.Nanosecond}); l.most > 0 {
				l.recovery = rapid.SampledFrom([]time.Duration{time.Millisecond, time.Second}).Draw(rt, "recovery")
				src, limits[4+2*i] = src+fmt.Sprintf(" at most %d down recovery %s", l.most, l.recovery), l
			}
			src += of(" for 3s &\n", " for 6s &\n")
		}
		seed := rapid.Uint64().Draw(rt, "seed")
		l, r, _ := runSuite(t, src+"wait\n", testOptions{RunOptions: RunOptions{Seed: seed, KeepGoing: true}}, nil)
		if slices.ContainsFunc(r.Failures(), func(s record.Step) bool { return !s.OnlyInconclusive }) {
			rt.Fatalf("%s\n%s", src, l.out.String())
		}
		all := absences(r)
		for line, limit := range limits {
			step := stepAt(r, line)
			for _, a := range all {
				runs := step.Start < a.from && a.from < step.Start+step.Duration
				if down := downAt(all, a.from, limit.recovery); runs && len(down) > limit.most {
					rt.Fatalf("%v are down at %s, against line %d\n%s\n%q", down, a.from, line, src, timedFaults(r))
				}
			}
		}
	})
}

// TestLimitsAreUsedUp checks that chaos goes as far as it may, and that a block repeats it.
func TestLimitsAreUsedUp(t *testing.T) {
	t.Parallel()
	const head, limits = "peers p[1..5]\nall init\n", " at most 2 down recovery 1s for 1m\n"
	for seed := range uint64(4) {
		drawn := runSeed(t, seed, head+"lab chaos kill,freeze,partition"+limits)
		all, most, hit := absences(drawn), 0, map[string]bool{}
		for _, a := range all {
			most, hit[a.peer] = max(most, len(downAt(all, a.from, time.Second))), true
		}
		if most != 2 || len(hit) < 4 {
			t.Errorf("seed %d: at most %d were down, and %v were hit; want 2, and most peers", seed, most, hit)
		}
		plain := runSeed(t, seed, head+"faults"+limits+strings.Join(timedFaults(drawn), "\n")+"\nend\n")
		if !slices.Equal(timedFaults(drawn), timedFaults(plain)) {
			t.Errorf("seed %d: the block caused %q, want %q", seed, timedFaults(plain), timedFaults(drawn))
		}
	}
}

// TestChaosAt checks that the other peers stay up, and that their links stay intact.
func TestChaosAt(t *testing.T) {
	t.Parallel()
	spared := []string{"p1", "p3"}
	for seed, options := range []string{
		"at p2", "at p2,p4,p5,p6", "at all !p1,p3 every 1s", "at any 2 !p1,p3", "at once at p2,p4",
		"when event message at p2,p4", "at p2 when metric heard_total > 0", "when metric heard_total > 0 at p4 at most 1 down",
	} {
		r := runSeed(t, uint64(seed), "peers p[1..6]\nall init\nlab chaos "+options+" for 2m &\nlab sleep 1s\np6 msg hello\nwait")
		for _, a := range absences(r) {
			if slices.Contains(spared, a.peer) {
				t.Errorf("%s: %s is down at %s", options, a.peer, a.from)
			}
		}
		for _, f := range r.TimedFaults {
			if rule, err := network.ParseFault(f.What); err == nil && (rule.Crosses("p1", "p3") || rule.Crosses("p3", "p1")) {
				t.Errorf("%s: %s hits the link between %v", options, f, spared)
			}
		}
	}
}

// TestLimitsCountPlainLines checks when the limit has room again after a fault of the suite.
func TestLimitsCountPlainLines(t *testing.T) {
	t.Parallel()
	for lines, back := range map[string]time.Duration{
		"lab kill a\nlab sleep 3s\nlab restart a":            3 * time.Second,
		"lab sleep 3s\nlab restart a":                        3 * time.Second,
		"lab freeze a\nlab sleep 3s\nlab thaw a":             3 * time.Second,
		"lab partition * -> a\nlab sleep 3s\nlab heal":       3 * time.Second,
		"lab loss 100% a <-> b for 4s\nlab sleep 3s":         4 * time.Second,
		"lab partition a | b c for 2s\nlab sleep 3s":         2 * time.Second,
		"lab partition a | * for 1h\nlab heal\nlab sleep 3s": 0,
	} {
		r := runSeed(t, 1, "peers a b c\nall init\n"+lines+"\nlab chaos kill every 100ms at most 1 down recovery 5s for 10s")
		if first := absences(r)[0].from - back; first < 5*time.Second || first > 5300*time.Millisecond {
			t.Errorf("%q: the first fault came %s after a was back, want 5s", lines, first)
		}
	}
}

func TestLimitsFailTheStep(t *testing.T) {
	t.Parallel()
	const block = "faults at most 1 down recovery 2s for 9s\nlab kill a at 1s for 1s\n"
	for lines, want := range map[string]string{
		"lab kill a\nlab chaos kill at most 1 down for 10s":                                                   `no fault was injected, because of "at most 1 down" (line 4): already down: a`,
		"lab chaos kill at a at most 1 down longest 1h at once for 1h &\nlab stop b\nlab chaos freeze for 1s": `"at most 1 down" (line 3)`,
		"lab kill a\nlab chaos kill at b at once longest 1h for 1h &\nlab chaos kill at a for 1s":             `the peers after "at" were down`,
		block + "lab freeze b at 3s for 1s\nend":                                                              `"lab freeze b at 3s for 1s" would break "at most 1 down recovery 2s" (line 3): a, b would be down`,
		block + "lab partition b | * at 1.5s for 1s\nend":                                                     "a, b would be down",
		block + "lab kill b,c at 8s for 1s\nend":                                                              "b, c would be down",
	} {
		l, r, _ := runSuite(t, "peers a b c\nall init\n"+lines, testOptions{}, nil)
		if failed := r.Failures(); len(failed) == 0 || failed[0].Result == record.CheckViolated || len(lives(r, "c")) > 1 {
			t.Errorf("%q: got the failures %+v, want one without a verdict", lines, failed)
		}
		wantOutput(t, l, want)
	}
	runSeed(t, 1, "peers a b c\nall init\n"+block+"lab freeze a at 3s for 1s\nlab kill b at 6s for 1s\nlab loss 50% at 6s for 1s\nend")
}

// TestLimitsAfterACommand checks that a kill which has waited for a command is decided again.
func TestLimitsAfterACommand(t *testing.T) {
	t.Parallel()
	l, r, _ := runSuite(t, `peers a b c
all init
faults at most 1 down for 10s &
  lab kill a at 1s for 1s
end
a sleep 4s &
lab sleep 2s
lab kill b
wait
`, testOptions{}, nil)
	if got := lives(r, "a"); len(got) != 1 {
		t.Errorf("a ran %v, want no kill", got)
	}
	wantOutput(t, l, `"lab kill a at 1s for 1s" would break`, "a, b would be down")
}

// TestLimitsAndNames checks peers that are named like the words of limits.
func TestLimitsAndNames(t *testing.T) {
	t.Parallel()
	for options, want := range map[string]string{
		"at at": "at", "at most": "most", `at "once"`: "once", "at once at down": "down", "at most at most 1 down": "most",
		"at most 1 down at keeping": "keeping", "at recovery at most 1 down recovery 1s": "recovery",
	} {
		r := runSeed(t, 1, "peers at most once down keeping recovery\nall init\nlab chaos kill "+options+" for 10s")
		if slices.ContainsFunc(absences(r), func(a absence) bool { return a.peer != want }) {
			t.Errorf("%s: got %q, want only kills of %s", options, timedFaults(r), want)
		}
	}
}

// TestChaosAfterText checks texts without quotes that end like an option. Released suites have them.
func TestChaosAfterText(t *testing.T) {
	t.Parallel()
	for _, text := range []string{
		"at", "at home", "at b", "at most", "keeping calm", "recovery mode", "look at b", "in recovery 5s",
		"waits for a at b",
	} {
		r := runSeed(t, 1, "peers a b\nall init\na become \""+text+"\"\nlab chaos freeze when answer role = "+text+" for 10s")
		if got := absences(r)[0].peer; got != "a" {
			t.Errorf("%s: chaos hit %s, want a", text, got)
		}
	}
	const head = "peers a b\nall init\nall become x\nlab chaos freeze "
	for _, options := range []string{
		`at b when answer role = x`, `when answer role = "x" at b`, `when answer role != "y" at b`,
		`when answer role ~ /x/ at b`, `when answer role = x at b at most 1 down`, `at most 1 down when answer role = x at b`,
	} {
		r := runSeed(t, 1, head+options+" for 30s")
		if slices.ContainsFunc(absences(r), func(a absence) bool { return a.peer != "b" }) {
			t.Errorf("%s: got %q, want only faults at b", options, timedFaults(r))
		}
	}
	for _, words := range []string{"at b", "at most 1", "keeping misspelled"} {
		for _, test := range []string{"= x ", "!= y "} {
			l, _, _ := runSuite(t, head+"when answer role "+test+words+" for 10s", testOptions{}, nil)
			wantOutput(t, l, `"`+words+`" is read as text; as an option, write it before "when"`)
		}
	}
}
