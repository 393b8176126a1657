package interp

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

// TestChaosTears checks that chaos tears some kills where that is possible, and that a block repeats them.
func TestChaosTears(t *testing.T) {
	t.Parallel()
	const head, line = "peers alice bob\n", "lab chaos kill every 2s for 1m"
	drawn, tears := runTorn(t, "sim", head+line)
	faults := timedFaults(drawn)
	if tears == 0 || !slices.ContainsFunc(faults, func(f string) bool { return !strings.Contains(f, " torn ") }) {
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

// TestSilent counts how often machines become silent, and how often that ends.
func TestSilent(t *testing.T) {
	t.Parallel()
	for src, want := range map[string][2]int64{
		"peers alice bob\nlab kill alice\nlab restart alice":                       {0, 0},
		"peers alice bob\nlab kill alice bob silent\nlab heal":                     {2, 0},
		"lab kill alice silent\nlab restart alice\nlab restart alice":              {1, 1},
		"lab kill alice silent\nlab restart alice as new":                          {1, 1},
		"peers alice\nfaults for 5s\nlab kill alice torn silent at 1s for 1s\nend": {1, 1},
		"lab kill silent": {0, 0},
		"lab kill alice silent\nlab restart silent":          {0, 0},
		"peers alice silent\nlab kill alice silent torn":     {0, 0},
		"peers alice silent\nlab chaos kill every 1s for 1m": {0, 0},
	} {
		if _, got := runSilent(t, "sim", src); got != want {
			t.Errorf("%q: got %d, want %d", src, got, want)
		}
	}
}

// runSilent runs a suite that must pass, and also returns the number of calls of Unplug and of PlugIn.
func runSilent(t *testing.T, runner, src string) (r *result, calls [2]int64) {
	t.Helper()
	l, r, err := runSuite(t, src, testOptions{RunOptions: RunOptions{Seed: 1, RunnerName: runner}, CheckedFor: runner}, nil)
	if err != nil || !r.OK() {
		t.Fatalf("%q: error %v, want a passed run\n%s", src, err, l.out.String())
	}
	return r, [2]int64{l.runner.unplugs.Load(), l.runner.plugIns.Load()}
}

// TestChaosSilences checks that some power cuts of chaos are silent, and that a block repeats them.
func TestChaosSilences(t *testing.T) {
	t.Parallel()
	const head, line = "peers alice bob\n", "lab chaos kill every 2s for 1m"
	drawn, calls := runSilent(t, "sim", head+line)
	faults := timedFaults(drawn)
	if calls[0] == 0 || calls[0] >= int64(len(faults)) || calls[1] != calls[0] {
		t.Errorf("got the calls %d for %q, want silent kills with their restarts, and plain ones", calls, faults)
	}
	if _, again := runSilent(t, "sim", head+"faults for 1m\n"+strings.Join(faults, "\n")+"\nend"); again != calls {
		t.Errorf("got the calls %d from a block, want %d", again, calls)
	}
	for runner, src := range map[string]string{"netns": line, "sim": line + " process"} {
		if _, calls := runSilent(t, runner, head+src); calls[0] != 0 {
			t.Errorf("%s with %s: got %d silent kills, want none without power cuts", src, runner, calls[0])
		}
	}
}

// TestFailureNamesTheKill checks how each line kills on each runner, by what a later failure says.
func TestFailureNamesTheKill(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ runner, lines, want string }{
		{"sim", "lab kill alice", "power cut"},
		{"sim", "lab kill alice torn", "torn power cut"},
		{"sim", "lab kill alice process", "process only"},
		{"sim", "lab kill alice silent", "silent power cut"},
		{"sim", "lab kill alice silent torn", "silent torn power cut"},
		{"sim", "lab kill alice torn silent", "silent torn power cut"},
		{"netns", "lab kill alice silent", "silent"},
		{"sim", "faults for 5s\nlab kill alice process at 1s for 1s\nend", "process only"},
		{"sim", "lab chaos kill process at alice for 5s", "process only"},
		{"process", "lab kill alice", "process only"},
		{"process", "lab kill alice process", "process only"},
	} {
		opt := testOptions{RunOptions: RunOptions{Seed: 1, RunnerName: c.runner}, CheckedFor: c.runner}
		l, _, _ := runSuite(t, c.lines+"\nexpect bob within 1s members alive = 9\nlab restart alice", opt, nil)
		wantOutput(t, l, "kill alice ("+c.want+"), ")
	}
}

// TestChaosKillsProcesses checks that all kills carry the word, so that a block repeats them.
func TestChaosKillsProcesses(t *testing.T) {
	t.Parallel()
	r, _ := runTorn(t, "sim", "peers alice bob\nall init\nlab chaos kill every 1s for 1m process\n")
	for _, f := range r.TimedFaults {
		if !strings.HasSuffix(f.What, " process") {
			t.Errorf("got %s, want only kills of processes", f)
		}
	}
}
