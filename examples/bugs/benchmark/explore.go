package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"peerlab.example/driver"
)

// result is what one call of explore found.
type result struct {
	runs, failed int
	empty        int      // the number of inconclusive runs
	seeds        []int    // those that failed
	step         string   // what failed first
	faults       int      // after shrinking
	ignored      []string // failures of the wrong kind, each with its seeds
	cpu          time.Duration
}

func (r result) String() string {
	switch {
	case r.failed > 0:
		return fmt.Sprintf("%d of %d fail", r.failed, r.runs)
	case r.empty > 0:
		return fmt.Sprintf("%d pass, %d empty", r.runs-r.empty, r.empty)
	case r.runs > 0:
		return fmt.Sprintf("%d pass", r.runs)
	}
	return "-"
}

// resultOf takes the figures of a row from a search. If kinds are given, only failures of those kinds count.
func resultOf(s driver.Search, kinds ...string) result {
	r := result{runs: s.Runs, failed: s.Failed, empty: s.Empty, cpu: s.CPU}
	for _, f := range s.Failures {
		if f.Result != "broken" {
			continue
		}
		if len(kinds) > 0 && !slices.Contains(kinds, f.Kind) {
			r.failed -= len(f.Seeds)
			r.ignored = append(r.ignored, fmt.Sprint(cmp.Or(f.Kind, f.Text), " ", f.Seeds))
			continue
		}
		r.step, r.seeds = cmp.Or(r.step, f.Text), append(r.seeds, f.Seeds...)
		if f.Shrunk != nil {
			r.faults = len(f.Shrunk.Faults)
		}
	}
	slices.Sort(r.seeds)
	return r
}

// args returns the arguments that all searches of a suite have.
func (b *benchmark) args(suite string) []string {
	return []string{suite, "--out", b.lab.Dir, "--jobs", strconv.Itoa(b.jobs), fmt.Sprint("--fast=", b.fast)}
}

func (b *benchmark) lastSeed() int { return b.first + b.seeds - 1 }

// search counts the failures of one twin.
func (b *benchmark) search(ctx context.Context, suite, twin string) (result, error) {
	args := append(b.args(suite), "--set", "twin="+twin, "--shrink", "0", fmt.Sprint("--until-failure=", !b.count))
	s, err := b.lab.Explore(ctx, b.first, b.lastSeed(), args...)
	if err == nil && s.Failed == 0 && s.Verdict != "PASS" {
		err = fmt.Errorf("no seed of the %s twin has failed, but the search has not passed\n%s", twin, s.Output)
	}
	return resultOf(s), err
}

// shrink shrinks the failure of each seed. It returns two medians: the faults that remain, and the CPU seconds.
func (b *benchmark) shrink(ctx context.Context, suite string, seeds []int) (faults, cpu string, err error) {
	var counts, seconds []float64
	for _, seed := range seeds {
		s, err := b.lab.Explore(ctx, seed, seed, b.args(suite)...)
		if err != nil {
			return "", "", err
		}
		r := resultOf(s)
		if r.failed == 0 {
			return "", "", fmt.Errorf("seed %d has failed in the search, but not alone", seed)
		}
		counts, seconds = append(counts, float64(r.faults)), append(seconds, r.cpu.Seconds())
	}
	return fmt.Sprint(median(counts)), fmt.Sprintf("%.0f", median(seconds)), nil
}

func median(values []float64) float64 {
	slices.Sort(values)
	return (values[(len(values)-1)/2] + values[len(values)/2]) / 2
}
