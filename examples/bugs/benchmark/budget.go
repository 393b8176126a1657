package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"peerlab.example/driver"
)

// exploreFunc is the type of [driver.Lab.Explore].
type exploreFunc func(ctx context.Context, first, last int, args ...string) (driver.Search, error)

// searchWithinBudget runs seeds until one fails with one of the kinds, or the budget is spent. Without
// kinds, any failure counts. The CPU time of a search is only known at its end, so it runs a few seeds
// first, and then as many as the rest of the budget should pay for.
func (b *benchmark) searchWithinBudget(ctx context.Context, explore exploreFunc, args, kinds []string) (result, error) {
	var sum result
	for seeds := 4; len(sum.seeds) == 0 && sum.cpu < b.budget; {
		first := b.first + sum.runs
		s, err := explore(ctx, first, first+seeds-1, args...)
		if err != nil {
			return sum, err
		}
		round := resultOf(s, kinds...)
		round.runs += sum.runs
		round.cpu += sum.cpu
		round.ignored = slices.Concat(sum.ignored, round.ignored)
		sum = round
		seeds = 1 + int((b.budget-sum.cpu)/(sum.cpu/time.Duration(sum.runs)))
	}
	return sum, nil
}

// score counts the searches that have found their bug within the budget.
type score struct {
	budget          time.Duration
	found, searches int
}

// add counts a search, and returns the text for its row.
func (s *score) add(r result) string {
	s.searches++
	var text string
	switch {
	case len(r.seeds) == 0:
		text = "missed"
	case r.cpu > s.budget:
		text = "over budget: " + r.firstFailure()
	default:
		s.found++
		text = "found: " + r.firstFailure()
	}
	if len(r.ignored) > 0 {
		text += "; not counted: " + strings.Join(r.ignored, ", ")
	}
	return text
}

func (s *score) summary() string {
	return fmt.Sprintf("found %d of %d within %s of CPU time each", s.found, s.searches, s.budget)
}
