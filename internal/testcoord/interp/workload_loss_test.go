package interp

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// hiding removes values from the reads of a set. hide gets the sorted values, and the time since the first read.
func hiding(hide func(peer string, values []string, now time.Duration) []string) quirk {
	began := sync.OnceValue(time.Now)
	return only("list", func(r request) (any, error) {
		all, _ := r.do()
		return strings.Join(hide(r.peer, strings.Split(all.(string), ","), time.Since(began())), ","), nil
	})
}

func TestLossShowsItsFaults(t *testing.T) {
	t.Parallel()
	steps := "faults for 13s &\nlab kill bob at 1s for 100ms\n"
	for i := 2; i < 12; i++ {
		steps += fmt.Sprintf("lab freeze carol at %ds for 10ms\n", i)
	}
	forgets := hiding(func(_ string, values []string, now time.Duration) []string {
		return pick(now > time.Second, values[1:], values)
	})
	l, r, step := runStore(t, steps+"end\nworkload set add add read list recovery 1s for 13s", forgets)
	if at := r.FailureTime(); at.Round(time.Second) != time.Second || step.Moment < 13*time.Second {
		t.Errorf("got a loss at %s that is proven at %s, want the times of the kill and of the final read", at, step.Moment)
	}
	if f := step.Faults; len(f) != 2 || !strings.HasPrefix(f[0], "kill bob") || f[1] != "and 10 other faults" {
		t.Errorf("got the faults %q, want the kill first\n%s", f, &l.out)
	}
}

func TestMissingValuesHaveTheirKindAndAdvice(t *testing.T) {
	t.Parallel()
	oldest := func(values []string) []string { return values[:min(len(values), 5)] }
	for name, c := range map[string]struct {
		header, at string
		keep       func(values []string) []string
		kind, help string
	}{
		"one is stuck":         {"", "carol", oldest, "lost-values", `raise the "recovery"`},
		"one is stuck, strict": {"strict\n", "carol", oldest, "replica-behind", `raise the "recovery"`},
		"one has a hole":       {"strict\n", "carol", func(v []string) []string { return v[1:] }, "lost-values", ""},
		"all are stuck":        {"strict\n", "alice bob carol", oldest, "lost-values", ""},
	} {
		l, _, step := runStore(t, c.header+set, hiding(func(peer string, values []string, _ time.Duration) []string {
			return pick(strings.Contains(c.at, peer), c.keep(values), values)
		}))
		helps := slices.ContainsFunc(step.Details, func(d string) bool { return strings.HasPrefix(d, "help:") && strings.Contains(d, c.help) })
		if string(step.FailureKind) != c.kind || helps != (c.help != "") {
			t.Errorf("%s: got %s, want %s with the help %q\n%s", name, step.FailureKind, c.kind, c.help, &l.out)
		}
	}
}
