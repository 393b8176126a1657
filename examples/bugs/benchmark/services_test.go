package main

import (
	"context"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"peerlab.example/driver"
)

func TestOnlyTheRightKindCounts(t *testing.T) {
	t.Parallel()
	// Each seed takes a second and fails, but only seed 3 loses values.
	explore := func(_ context.Context, seed, _ int, _ ...string) (driver.Search, error) {
		f := driver.Failure{Text: "workload", Kind: "crash", Result: "broken", Seeds: []int{seed}}
		if seed == 3 {
			f.Kind = "lost-values"
		}
		return driver.Search{Runs: 1, Failed: 1, CPU: time.Second, Failures: []driver.Failure{f}}, nil
	}
	for budget, want := range map[time.Duration]string{
		time.Second: "missed; not counted: crash [1]",
		time.Minute: "found: seed 3, workload; not counted: crash [1], crash [2]",
	} {
		b, s := benchmark{first: 1, budget: budget}, score{budget: budget}
		r, err := b.searchWithinBudget(t.Context(), explore, nil, []string{"lost-values"})
		if got := s.add(r); err != nil || got != want {
			t.Errorf("within %s: got %q and error %v, want %q", budget, got, err, want)
		}
	}
}

func TestEveryServiceHasItsKinds(t *testing.T) {
	t.Parallel()
	suites, _ := filepath.Glob("../services/*.lab")
	var want []string
	for _, suite := range suites {
		if !strings.Contains(suite, ".seed-") {
			want = append(want, programOf(filepath.Base(suite)))
		}
	}
	if got := slices.Sorted(maps.Keys(services)); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
