package explore

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// failingAt returns a config whose chaos kills each peer, on machines that can lose power. A shrunk
// suite fails if it matches a pattern, in which "cut" stands for a kill that is a power loss.
func failingAt(t *testing.T, pattern string) Config {
	t.Helper()
	var processKills bool
	cfg := chaotic(t, func(src []byte) bool {
		if !processKills {
			src = regexp.MustCompile(`kill (\w+) at`).ReplaceAll(src, []byte("kill $1 cut $1 at"))
		}
		return regexp.MustCompile(pattern).Match(src)
	})
	searching(t, &cfg, small, suite.Options{})
	run := cfg.Run
	cfg.Run = func(ctx context.Context, spec *sim.Spec) (*record.Run, error) {
		processKills = spec.ProcessKills
		return run(ctx, spec)
	}
	return cfg
}

// TestClasses checks that each cause of a failure appears once, with the mildest fault that it needs.
func TestClasses(t *testing.T) {
	t.Parallel()
	for pattern, want := range map[string][]string{
		"peers":                        {"none:"},
		"(stop|kill) (alice|bob)":      {"graceful-stop: stop alice"},
		"kill bob":                     {"process-kill: kill bob"},
		"cut bob":                      {"power-loss: kill bob"},
		"(stop|kill) alice|kill carol": {"graceful-stop: stop alice", "process-kill: kill carol process"},
		"kill alice|(stop|kill) carol": {"graceful-stop: stop carol", "process-kill: kill alice"},
		"(stop|kill) alice|kill bob|cut carol": {
			"graceful-stop: stop alice", "process-kill: kill bob process", "power-loss: kill carol",
		},
	} {
		g := onlyGroup(t, failingAt(t, pattern))
		var got []string
		files := map[int]bool{}
		for _, one := range append([]*Group{g}, g.Harsher...) {
			s := one.Shrunk
			faults := phrase.Each(s.Faults, func(f record.TimedFault) string { return " " + f.What })
			got = append(got, fmt.Sprint(s.Needs, ":", strings.Join(faults, "")))
			if lines := fmt.Sprint(strings.Count(string(s.File), "\n"), " lines"); one.Why != lines || files[s.Nth] {
				t.Errorf("%s: got the reason %q in file %d, want %q in a file of its own", pattern, one.Why, s.Nth, lines)
			}
			files[s.Nth] = true
		}
		if d := cmp.Diff(want, got); d != "" {
			t.Errorf("%s (-want +got):\n%s", pattern, d)
		}
	}
}

// TestClassesInLimitedTime ends the time after each run in turn. No result may look complete too early.
func TestClassesInLimitedTime(t *testing.T) {
	t.Parallel()
	cfg := failingAt(t, "kill alice|(stop|kill) carol")
	run := cfg.Run
	cfg.Run = func(ctx context.Context, spec *sim.Spec) (*record.Run, error) {
		<-time.After(time.Minute)
		return run(ctx, spec)
	}
	for cfg.Shrink = time.Second; cfg.Shrink < 30*time.Minute; cfg.Shrink += time.Minute {
		synctest.Test(t, func(t *testing.T) {
			if g := onlyGroup(t, cfg); len(g.Harsher) == 0 && !g.Shrunk.Unfinished && !g.ClassesLeft {
				t.Errorf("within %s: got only %v, and no sign that the time has ended", cfg.Shrink, g.Shrunk.Faults)
			}
		})
	}
}
