package interp

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// TestIntervals checks that the record says when the conditions of rules were true.
func TestIntervals(t *testing.T) {
	t.Parallel()
	const one = "invariant at most 1 of all role = leader\n"
	for name, c := range map[string]struct {
		src  string
		want []string
	}{
		"an overlap, and what follows": {
			one + "alice become leader\nlab sleep 1s\nbob become leader\nlab sleep 1s\nlab kill alice\nlab sleep 1s",
			[]string{"2 role = leader: alice 0s-2s", "2 role = leader: bob 1s-3s"},
		},
		"an overlap in the last step": {
			one + "alice,bob become leader",
			[]string{"2 role = leader: alice 0s-250ms", "2 role = leader: bob 0s-250ms"},
		},
		"an expectation": {
			"alice,bob become leader\nexpect at most 1 of all always 5s role = leader",
			[]string{"3 role = leader: alice 0s-250ms", "3 role = leader: bob 0s-250ms"},
		},
		"events": {
			"invariant at most 1 of all event won\nalice emit won\nlab sleep 1s\nbob emit won",
			[]string{"2 event won: alice 0s-0s", "2 event won: bob 1s-1s"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l, r, err := runSuite(t, "peers alice bob carol\n"+c.src+"\n", testOptions{}, nil)
			if err != nil || r.OK() {
				t.Fatalf("want a failure, got the error %v\n%s", err, &l.out)
			}
			got := phrase.Each(r.Truths, func(u record.ConditionSpan) string {
				const step = 250 * time.Millisecond
				return fmt.Sprintf("%d %s: %s %s-%s", u.Line, u.Text, u.Peer, u.From.Round(step), u.To.Round(step))
			})
			if d := cmp.Diff(c.want, slices.Sorted(slices.Values(got))); d != "" {
				t.Error(d)
			}
			if e := r.Failures()[0].Evidence; e == nil || len(e.Peers)+len(e.Events) != 2 {
				t.Errorf("got the evidence %+v, want two peers or events", e)
			}
		})
	}
}

// TestWorkloadEvidence checks that the evidence consists of operations of the record.
func TestWorkloadEvidence(t *testing.T) {
	t.Parallel()
	for steps, q := range map[string]quirk{
		register: only("put", func(request) (any, error) { return "OK", nil }),
		set:      lagging(time.Hour),
	} {
		_, r, _ := runStore(t, "lab kill bob\n"+steps, q)
		step := r.Failures()[0]
		if step.Evidence == nil || len(step.Evidence.Operations) < 2 {
			t.Fatalf("%s: got the evidence %+v, want a write and a read", steps, step.Evidence)
		}
		for _, o := range step.Evidence.Operations {
			if !slices.Contains(r.Operations, o) || o.Workload != step.Line {
				t.Errorf("%s: %+v is no recorded operation of line %d", steps, o, step.Line)
			}
		}
		if !slices.ContainsFunc(r.Operations, func(o record.Operation) bool { return o.Peer == "bob" && o.NoEffect }) {
			t.Errorf("%s: the failed operations of the dead peer are missing", steps)
		}
	}
}
