package main

import (
	"context"
	"fmt"
	"io"
	"slices"

	"peerlab.example/driver"
)

const errCorrect = driver.Verdict("the correct Raft has not passed")

// variant has the params of raft/raft.lab.
type variant struct {
	mistake, via string
	peers        int
}

// mistakes has each mistake with a transport and a number of peers at which it can do harm.
var mistakes = []variant{
	{"vote-not-saved", "post", 3},
	{"one-election", "post", 3},
	{"longest-log", "post", 3},
	{"vote-twice", "post", 5},
	{"stale-ack", "packet", 5},
	{"figure-8", "post", 3},
	{"always-cut", "packet", 3},
	{"cut-not-saved", "post", 3},
	{"local-read", "post", 3},
	{"index-reused", "post", 3},
}

// correct has the variants that must pass.
var correct = []variant{{"none", "post", 3}, {"none", "packet", 5}}

const raftRow = "%-14s  %-6s  %5v  %5v  %5s  %s\n"

// scoreRaft prints a row for each named mistake, or for all, and how many were found. It then checks the
// correct Raft, which is all that it does for the name "none".
func (b *benchmark) scoreRaft(ctx context.Context, out io.Writer, dir string, names []string) error {
	if b.budget <= 0 {
		return fmt.Errorf("--budget is %s; use a positive time, such as 30s", b.budget)
	}
	name := func(v variant) string { return v.mistake }
	chosen, err := driver.Choose("mistake", slices.Concat(mistakes, correct[:1]), name, names)
	if err != nil {
		return err
	}
	chosen = slices.DeleteFunc(chosen, func(v variant) bool { return v == correct[0] })
	if b.lab, err = driver.Build(ctx, dir, ".", "./raft"); err != nil {
		return fmt.Errorf("build the lab, which only works in examples/bugs: %w", err)
	}
	if err := b.lab.Warm(ctx, b.raftArgs(correct[0])...); err != nil {
		return err
	}
	fmt.Fprintf(out, raftRow, "MISTAKE", "VIA", "PEERS", "SEEDS", "CPU S", "RESULT")
	score := 0
	for _, v := range chosen {
		r, err := b.searchMistake(ctx, v)
		if err != nil {
			return fmt.Errorf("%s: %w", v.mistake, err)
		}
		text := "missed"
		if r.failed > 0 && r.cpu <= b.budget {
			score++
			text = "found: " + r.firstFailure()
		} else if r.failed > 0 {
			text = "over budget: " + r.firstFailure()
		}
		v.print(out, r, text)
	}
	if len(chosen) > 0 {
		fmt.Fprintf(out, "found %d of %d within %s of CPU time each\n", score, len(chosen), b.budget)
	}
	if !b.twins {
		return nil
	}
	return b.checkCorrect(ctx, out)
}

// searchMistake runs seeds until one fails, or the budget is spent. It runs a few at a time, because the
// CPU time of a search is only known at its end.
func (b *benchmark) searchMistake(ctx context.Context, v variant) (result, error) {
	const seedsPerRound = 4
	var sum result
	for first := b.first; sum.failed == 0 && sum.cpu < b.budget; first += seedsPerRound {
		s, err := b.lab.Explore(ctx, first, first+seedsPerRound-1, b.raftArgs(v)...)
		if err != nil {
			return sum, err
		}
		round := resultOf(s)
		round.runs += sum.runs
		round.cpu += sum.cpu
		sum = round
	}
	return sum, nil
}

// checkCorrect prints a row for each correct variant.
func (b *benchmark) checkCorrect(ctx context.Context, out io.Writer) error {
	for _, v := range correct {
		s, err := b.lab.Explore(ctx, b.first, b.lastSeed(), b.raftArgs(v)...)
		if err != nil {
			return err
		}
		r := resultOf(s)
		if s.Verdict != "PASS" {
			return fmt.Errorf("%w\n%s", errCorrect, s.Output)
		}
		v.print(out, r, r.String())
	}
	return nil
}

// raftArgs returns the arguments of a search. With one job, no CPU time goes to seeds after a failure.
func (b *benchmark) raftArgs(v variant) []string {
	return []string{
		"raft/raft.lab", "--out", b.lab.Dir, fmt.Sprint("--fast=", b.fast), "--jobs", "1", "--shrink", "0", "--until-failure",
		"--set", "mistake=" + v.mistake, "--set", "via=" + v.via, "--set", fmt.Sprint("n=", v.peers),
	}
}

func (v variant) print(out io.Writer, r result, text string) {
	fmt.Fprintf(out, raftRow, v.mistake, v.via, v.peers, r.runs, fmt.Sprintf("%.1f", r.cpu.Seconds()), text)
}

func (r result) firstFailure() string { return fmt.Sprintf("seed %d, %s", r.seeds[0], r.step) }
