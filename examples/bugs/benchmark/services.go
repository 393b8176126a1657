package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"

	"peerlab.example/driver"
)

// services has the kinds of failure that the bug of each service causes. No other failure counts, because
// chaos can also break what a service depends on: Redis may reject its log after a power loss.
var services = map[string][]string{
	"ack-before-work": {"lost-values", "replica-behind"},
	"check-then-act":  {"not-linearizable"},
	"client-gone":     {"exit-status-141"}, // SIGPIPE
	"clock-step":      {"not-linearizable"},
	"dns-failure":     {"lost-values", "replica-behind"},
	"dual-write":      {"disagreement"},
	"late-reply":      {"not-linearizable"},
	"lease-pause":     {"lost-values", "replica-behind"},
	"no-resubscribe":  {"lost-values", "replica-behind"},
	"no-timeout":      {"no-recovery"},
	"pool-leak":       {"no-recovery"},
	"retry-storm":     {"no-recovery", "unavailable"},
	"retry-twice":     {"repeated-values"},
	"short-read":      {"not-linearizable"},
	"shutdown-drops":  {"unavailable"},
	"stale-address":   {"no-recovery"},
	"stale-fill":      {"not-linearizable"},
	"thread-race":     {"lost-values", "replica-behind"},
	"truncate-write":  {"lost-values", "replica-behind"},
	"write-error":     {"lost-values", "replica-behind"},
}

const serviceRow = "%-15s  %-3s  %5v  %5s  %s\n"

// scoreServices prints a row for each named service, or for all, and how many bugs were found. It then
// checks their fixed versions.
func (b *benchmark) scoreServices(ctx context.Context, out io.Writer, dir string, names []string) error {
	all := slices.Sorted(maps.Keys(services))
	names, err := driver.Choose("service", all, func(name string) string { return name }, names)
	if err != nil {
		return err
	}
	if b.lab, err = driver.Build(ctx, dir, "."); err != nil {
		return fmt.Errorf("build the lab, which only works in examples/bugs: %w", err)
	}
	if err := b.lab.Warm(ctx, serviceArgs(names[0], "on")...); err != nil {
		return err
	}
	fmt.Fprintf(out, serviceRow, "SERVICE", "BUG", "SEEDS", "CPU S", "RESULT")
	score := score{budget: b.budget}
	for _, name := range names {
		r, err := b.searchWithinBudget(ctx, b.lab.Explore, serviceArgs(name, "on"), services[name])
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		fmt.Fprintf(out, serviceRow, name, "on", r.runs, r.cpuSeconds(), score.add(r))
	}
	fmt.Fprintln(out, score.summary())
	if !b.twins {
		return nil
	}
	return b.checkFixedServices(ctx, out, names)
}

// checkFixedServices prints a row for the fixed version of each service. Here, every kind of failure counts.
func (b *benchmark) checkFixedServices(ctx context.Context, out io.Writer, names []string) error {
	var verdict error
	for _, name := range names {
		s, err := b.lab.Explore(ctx, b.first, b.lastSeed(), serviceArgs(name, "off")...)
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		r := resultOf(s)
		fmt.Fprintf(out, serviceRow, name, "off", r.runs, r.cpuSeconds(), r)
		if s.Verdict != "PASS" {
			verdict = errors.Join(verdict, fmt.Errorf("%s: %w\n%s", name, errCorrect, s.Output))
		}
	}
	return verdict
}

// serviceArgs returns the arguments of a search.
func serviceArgs(name, bug string) []string {
	return []string{
		"services/" + name + ".lab",
		"--jobs", "1", "--shrink", "0", "--until-failure", "--set", "bug=" + bug,
	}
}
