package interp

import (
	"context"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/record"
)

// gapsOfSteps returns the texts of the warnings of all steps.
func gapsOfSteps(r *result) (texts []string) {
	for _, s := range r.Steps {
		for _, g := range s.Warnings {
			texts = append(texts, g.Text)
		}
	}
	return texts
}

// TestChurn checks the share that is up, that a load goes on beside it, and that all peers rejoin.
func TestChurn(t *testing.T) {
	t.Parallel()
	r := runSeed(t, 1, `peers p[1..40]
all init
lab churn up 6s down 2s for 30s &
repeat 30
  any echo hi
  lab sleep 1s
end
wait
expect all within 1ms members alive = 40
`)
	var up time.Duration
	for _, l := range r.Lives {
		up += l.To - l.From
	}
	if share := up.Seconds() / (40 * 30); math.Abs(share-0.75) > 0.05 || r.Duration > 31*time.Second {
		t.Errorf("got a share of %.2f up in %s, want 0.75 in 30s", share, r.Duration)
	}
	if gaps := gapsOfSteps(r); len(gaps) > 0 {
		t.Errorf("got the warnings %q, want none", gaps)
	}
}

// TestChurnBesideFaultsBetweenSteps checks that the steps do not wait for a moment without churn.
func TestChurnBesideFaultsBetweenSteps(t *testing.T) {
	t.Parallel()
	r := runSeed(t, 1, `peers p[1..12]
all init
faults between steps
  lab latency 1ms at 1s for 1s
end
lab churn up 5s down 5s for 20s &
repeat 10
  any echo hi
  lab sleep 1s
end
`)
	if r.Duration > 21*time.Second {
		t.Errorf("the run took %s, so the load did not go on beside the churn", r.Duration)
	}
}

// TestChurnAsBlock checks that each form of churn repeats with its seed, and as a block.
func TestChurnAsBlock(t *testing.T) {
	t.Parallel()
	const head = "peers p[1..4]\nall init\nrepeat 2\n"
	for line, want := range map[string]string{
		"up 3s down 1s at p1":                       "kill p1",
		"up 3s down 1s at p1 as new":                "kill p1 as new",
		"stop up 3s down 1s shape 2 at p1":          "stop p1",
		"stop up 3s down 1s at all !p[2..4] as new": "stop p1 as new",
	} {
		src := head + "lab churn " + line + " for 20s\nend\n"
		drawn, again, other := runSeed(t, 1, src), runSeed(t, 1, src), runSeed(t, 2, src)
		plain := runSeed(t, 2, head+"faults for 20s\n"+strings.Join(timedFaults(drawn), "\n")+"\nend\nend\n")
		for _, same := range []*result{again, plain} {
			if d := cmp.Diff(slices.Concat(timedFaults(drawn), lives(drawn, "p1")), slices.Concat(timedFaults(same), lives(same, "p1"))); d != "" {
				t.Errorf("%s: faults and processes (-first +repeated):\n%s", line, d)
			}
		}
		if slices.Equal(timedFaults(drawn), timedFaults(other)) {
			t.Errorf("%s: two seeds have the same faults", line)
		}
		for _, f := range drawn.TimedFaults {
			if f.What != want {
				t.Errorf("%s: got the fault %q, want %q", line, f.What, want)
			}
		}
		at := slices.IndexFunc(drawn.Lives, func(l record.Life) bool { return l.Peer == "p1" })
		if got := drawn.Lives[at].End; got != strings.Fields(want)[0] {
			t.Errorf("%s: p1 ended by %q", line, got)
		}
	}
}

// TestReturnAsNew checks that peers lose their files only if the line says so.
func TestReturnAsNew(t *testing.T) {
	t.Parallel()
	for src, wipes := range map[string]bool{
		"lab churn up 2s down 1s for 10s":                                false,
		"lab churn up 2s down 1s as new for 10s":                         true,
		"lab churn stop up 2s down 1s as new for 10s":                    true,
		"faults for 5s\nlab stop alice at 1s for 1s\nend":                false,
		"faults for 5s\nlab kill alice process as new at 1s for 1s\nend": true,
	} {
		l, r, _ := runSuite(t, "peers alice bob\nall init\n"+src+"\n", testOptions{}, nil)
		want := 0
		if wipes {
			want = len(r.TimedFaults)
		}
		if got := int(l.runner.wipes.Load()); !r.OK() || got != want || l.suite.Renews != wipes {
			t.Errorf("%s: got %d wipes and Renews %t, want %d\n%s", src, got, l.suite.Renews, want, l.out.String())
		}
	}
}

// TestChurnWithSlowPeers has peers whose init takes half of their mean time away.
func TestChurnWithSlowPeers(t *testing.T) {
	t.Parallel()
	slowInit := func(string) *command.Table {
		table, err := command.New(app.Spec{
			Name: "init", Summary: "for tests", Example: "init",
			Run: func(ctx context.Context, _ *app.Env, _ app.Args) (any, error) {
				return nil, sleep.For(ctx, time.Second)
			},
		})
		if err != nil {
			t.Error(err)
		}
		return table
	}
	const src = "peers p[1..6]\nall init\nlab churn up 4s down 2s for 60s\n"
	l, r, _ := runSuite(t, src, testOptions{Commands: slowInit}, nil)
	if got := gapsOfSteps(r); !r.OK() || len(got) != 1 || !strings.HasSuffix(got[0], "down for 1s longer on average") {
		t.Errorf("got the warnings %q, want one about restarts of 1s\n%s", got, l.out.String())
	}
}

func TestChurnWithVeryShortPeriods(t *testing.T) {
	t.Parallel()
	r := runSeed(t, 1, "peers p[1..5]\nall init\nlab churn up 5ms down 5ms shape 0.3 for 500ms\nexpect all within 1ms members alive = 5\n")
	runSeed(t, 1, "peers p[1..5]\nall init\nfaults for 500ms\n"+strings.Join(timedFaults(r)[:20], "\n")+"\nend\n")
}

// TestChurnSaysWhatChangedItsSchedule has suites that keep churn from doing what it has planned.
func TestChurnSaysWhatChangedItsSchedule(t *testing.T) {
	t.Parallel()
	for before, want := range map[string]string{
		"lab chaos loss at most 1 down for 30s &": `did not happen, because of "at most 1 down" (line 3)`,
		"lab kill p1":         "did not happen, because the peer was down or frozen",
		"p[1..4] sleep 25s &": "departures waited for commands",
	} {
		r := runSeed(t, 1, "peers p[1..6]\nall init\n"+before+"\nlab churn up 2s down 2s for 30s\n")
		if got := gapsOfSteps(r); len(got) != 1 || !strings.Contains(got[0], want) {
			t.Errorf("%s: got the warnings %q, want one with %q", before, got, want)
		}
	}
}

func TestChurnThatReachesNoPeerFails(t *testing.T) {
	t.Parallel()
	for src, want := range map[string]string{
		"lab churn up 1000h down 1ms for 1s":               "no peer left, because no departure was scheduled within 1s",
		"lab kill all\nlab churn up 1s down 1s for 10s":    "no peer left: the scheduled peers were down or running commands",
		"all sleep 20s &\nlab churn up 1s down 1s for 10s": "no peer left: the scheduled peers were down or running commands",
	} {
		l, r, _ := runSuite(t, "peers alice bob\nall init\n"+src+"\n", testOptions{}, nil)
		if wantOutput(t, l, want); r.OK() {
			t.Errorf("%s: the run has passed", src)
		}
	}
}

// TestAnyChoosesPeersThatAreUp has steps after p1 and p2 have left for 9s, and p3 for 4s.
func TestAnyChoosesPeersThatAreUp(t *testing.T) {
	t.Parallel()
	const head = `peers p[1..4]
all init
faults for 20s &
  lab kill p1 at 1s for 9s
  lab freeze p2 at 1s for 9s
  lab stop p3 at 1s for 4s
end
lab sleep 2s
`
	for _, test := range []struct {
		step, want string
		waits      time.Duration
	}{
		{"any noop", "p4", 0},
		{"expect any within 1ms metric age_seconds > 0", "p4", 0},
		{"any 2 noop", "p3, p4", 3 * time.Second},
		{"any !p4 noop", "p3", 3 * time.Second},
		{"lab freeze p4\nany noop", "p3", 3 * time.Second},
	} {
		for seed := range uint64(3) {
			r := runSeed(t, seed, head+test.step+"\n")
			s := r.Steps[slices.IndexFunc(r.Steps, func(s record.Step) bool { return strings.Contains(s.Text, "any") })]
			if !slices.Contains(s.Details, "any is "+test.want) || s.Duration != test.waits {
				t.Errorf("%q, seed %d: got %q after %s, want %s after %s", test.step, seed, s.Details, s.Duration, test.want, test.waits)
			}
		}
	}
}

func TestChurnWaitsForTheCommandOfAny(t *testing.T) {
	t.Parallel()
	runSeed(t, 1, "peers p[1..3]\nall init\nlab churn up 1s down 1s for 30s &\nrepeat 10\nany sleep 3s\nend\n")
}
