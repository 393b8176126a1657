package suite

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// runTorn runs a suite that must pass, and also returns how many of its kills were torn.
func runTorn(t *testing.T, runner, src string) (r *result, tears int) {
	t.Helper()
	l, r, err := runSuite(t, src, testOptions{RunOptions: RunOptions{Seed: 1, RunnerName: runner}, CheckedFor: runner}, nil)
	if err != nil || !r.OK() {
		t.Fatalf("%q: error %v, want a passed run\n%s", src, err, l.out.String())
	}
	return r, int(l.runner.tears.Load())
}

func TestTorn(t *testing.T) {
	t.Parallel()
	for src, want := range map[string]int{
		"peers alice bob\nlab kill alice":                                   0,
		"peers alice bob\nlab kill alice bob torn":                          2,
		"peers alice bob\nlab kill any torn":                                1,
		"peers alice\nfaults for 5s\nlab kill alice torn at 1s for 1s\nend": 1,
		"lab kill alice torn\nlab restart alice\nlab kill alice torn":       2,
		"lab kill alice torn\nlab restart alice\nalice echo torn":           1,
		"peers torn\nlab kill torn":                                         0,
		"peers alice torn\nlab kill alice torn":                             0,
		"lab kill alice torn\nlab restart torn":                             0,
		"peers alice bob\ngroup torn = bob\nlab kill alice torn":            0,
		"peers alice torn\nlab chaos kill for 1m":                           0,
	} {
		if _, got := runTorn(t, "sim", src); got != want {
			t.Errorf("%q: got %d torn kills, want %d", src, got, want)
		}
	}
}

func TestTornNeedsTheSimulation(t *testing.T) {
	t.Parallel()
	_, err := Parse("x.lab", []byte("lab kill alice torn"), Options{Table: chatTable(t), Runners: runners, Runner: "process"})
	const want = `x.lab:1:16: the runner "process" cannot tear a peer's writes; write [sim] before the line to skip it there`
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got error %v, want %q", err, want)
	}
}

// TestChaosTears checks that chaos tears some kills where that is possible, and that a block repeats them.
func TestChaosTears(t *testing.T) {
	t.Parallel()
	const head, line = "peers alice bob\n", "lab chaos kill every 2s for 1m"
	drawn, tears := runTorn(t, "sim", head+line)
	faults := timedFaults(drawn)
	if tears == 0 || !slices.ContainsFunc(faults, func(f string) bool { return !strings.Contains(f, " torn at ") }) {
		t.Errorf("got %q, want torn kills and plain ones", faults)
	}
	plain, again := runTorn(t, "sim", head+"faults for 1m\n"+strings.Join(faults, "\n")+"\nend")
	if d := cmp.Diff(faults, timedFaults(plain)); d != "" || again != tears {
		t.Errorf("got %d torn kills, want %d; faults (-chaos +block):\n%s", again, tears, d)
	}
	if _, tears := runTorn(t, "process", head+line); tears != 0 {
		t.Errorf("got %d torn kills of processes, want none", tears)
	}
}
