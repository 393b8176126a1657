package chaos

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/testkit/need"
)

func cloudSettings() Settings {
	return Settings{Kinds: Cloud, Cloud: true, Sends: true, Peers: names(3), Length: 30 * time.Second}
}

// runsWith returns the faults of each of 200 seeds that has a style.
func runsWith(t *testing.T, s Settings, hasStyle func(*Generator) bool) (runs [][]Fault) {
	t.Helper()
	for seed := range uint64(200) {
		if hasStyle(New(rand.New(rand.NewPCG(seed, 0)), s)) {
			runs = append(runs, draw(seed, s, "", anyone))
		}
	}
	if len(runs) < 30 {
		t.Fatalf("%d of 200 seeds have the style, want at least 30", len(runs))
	}
	return runs
}

func isInFlight(g *Generator) bool { return g.style.Rhythm == InFlight }
func anyStyle(*Generator) bool     { return true }
func restarts(f Fault) bool        { return f.Kind == Kill || f.Kind == Stop }

// mainFaults leaves out the background latency.
func mainFaults(run []Fault) []Fault {
	return slices.CompactFunc(run, func(a, b Fault) bool { return a.At == b.At })
}

func TestInFlightSeedsRestartOnlyOnePeer(t *testing.T) {
	t.Parallel()
	longStalls := 0
	for _, run := range runsWith(t, cloudSettings(), isInFlight) {
		var restarted []string
		for _, f := range run {
			if restarts(f) {
				restarted = append(restarted, f.Peers...)
			}
			if f.Sending && f.For > 2*time.Second {
				longStalls++
			}
		}
		if len(slices.Compact(restarted)) > 1 {
			t.Errorf("several peers restart: %v", run)
		}
	}
	if longStalls < 50 {
		t.Errorf("got %d long stalls before a send, want many", longStalls)
	}
}

func TestLastingSeedsHaveFewLongFaultsAndNoLaterRestart(t *testing.T) {
	t.Parallel()
	var longest time.Duration
	for _, run := range runsWith(t, cloudSettings(), (*Generator).isLasting) {
		run = mainFaults(run)
		if len(run) == 0 || len(run) > 2 || slices.ContainsFunc(run[1:], restarts) {
			t.Fatalf("got %v, want one or two faults, and no restart after the first", run)
		}
		longest = max(longest, run[0].For)
	}
	if longest < 24*time.Second {
		t.Errorf("the longest fault lasts %s, want most of 30s", longest)
	}
}

func TestLastingSeedsGoOnWhileAllFaultsMiss(t *testing.T) {
	t.Parallel()
	s := cloudSettings()
	s.Longest, s.HadEffect = time.Second, func() bool { return false }
	for _, run := range runsWith(t, s, (*Generator).isLasting) {
		if len(mainFaults(run)) <= 2 {
			t.Fatalf("got only %v", run)
		}
	}
}

func TestUsualHasNoCloudStyles(t *testing.T) {
	t.Parallel()
	s := Settings{Kinds: Usual, Peers: names(3), Length: 30 * time.Second}
	runs := runsWith(t, s, func(g *Generator) bool { return !g.style.keepsDamage() && g.style.RestartBudget == 0 })
	if len(runs) != 200 {
		t.Errorf("%d seeds have such a style", 200-len(runs))
	}
	for _, f := range slices.Concat(runs...) {
		if f.Sending || f.Kind == Stall && f.For > time.Second {
			t.Fatalf("got %s for %s", f, f.For)
		}
	}
}

func TestAKindThatIsLeftOutIsNoPartOfAnother(t *testing.T) {
	need.Slow(t)
	t.Parallel()
	for _, without := range slices.Concat(Cloud, Composed) {
		s := cloudSettings()
		s.Without = []Kind{without}
		s.Kinds = slices.DeleteFunc(slices.Clone(Cloud), func(k Kind) bool { return k == without })
		for _, f := range slices.Concat(runsWith(t, s, anyStyle)...) {
			if f.Kind == without || slices.Contains(f.Kinds(), without) {
				t.Fatalf("without %s, got %s", without, f)
			}
		}
	}
}

func TestInFlightSeedsRestartAPeerThatTheLineNames(t *testing.T) {
	t.Parallel()
	s := cloudSettings()
	s.Targets = s.Peers[:1]
	all := slices.Concat(runsWith(t, s, isInFlight)...)
	if !slices.ContainsFunc(all, restarts) {
		t.Fatal("no peer restarts")
	}
	for _, f := range all {
		if restarts(f) && !slices.Equal(f.Peers, s.Targets) {
			t.Fatalf("got %s, want only restarts of %v", f, s.Targets)
		}
	}
}

func TestCloudHasLongStallsAtAFixedRate(t *testing.T) {
	t.Parallel()
	s := cloudSettings()
	s.Every = 2 * time.Second
	isLongStall := func(f Fault) bool { return f.Sending && f.For > 2*time.Second }
	if !slices.ContainsFunc(slices.Concat(runsWith(t, s, anyStyle)...), isLongStall) {
		t.Error("no stall lasts longer than 2s")
	}
}

func TestOnlyCostlyRestartsAreLimited(t *testing.T) {
	t.Parallel()
	s := cloudSettings()
	s.StartCost = func(peer string) int { return map[string]int{"p0": 2000, "p1": 50, "p2": 2000}[peer] }
	s.IsBackend = func(peer string) bool { return peer == "p2" }
	most := map[string]int{}
	for _, run := range runsWith(t, s, func(g *Generator) bool { return 0 < g.style.RestartBudget && g.style.RestartBudget <= 2000 }) {
		count := map[string]int{}
		for _, f := range slices.DeleteFunc(run, func(f Fault) bool { return !restarts(f) }) {
			for _, peer := range f.Peers {
				count[peer]++
				most[peer] = max(most[peer], count[peer])
			}
		}
	}
	if most["p0"] != 1 || most["p1"] <= backendBudgetFactor || most["p2"] != backendBudgetFactor {
		t.Errorf("got at most %v restarts, want one of p0, many of p1, and some of p2", most)
	}
}
