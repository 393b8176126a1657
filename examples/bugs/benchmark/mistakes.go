package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"

	"peerlab.example/driver"
)

const errCorrect = driver.Verdict("a correct version has not passed")

// variant is a program with the params of its suite. Only raft has via.
type variant struct {
	program, mistake, via string
	peers                 int
}

const noMistake = "none"

// variants has each mistake with a transport and a number of peers at which it can do harm, and the correct
// versions, which must pass.
var variants = []variant{
	{"raft", "vote-not-saved", "post", 3},
	{"raft", "one-election", "post", 3},
	{"raft", "longest-log", "post", 3},
	{"raft", "vote-twice", "post", 5},
	{"raft", "stale-ack", "packet", 5},
	{"raft", "figure-8", "post", 3},
	{"raft", "always-cut", "packet", 3},
	{"raft", "cut-not-saved", "post", 3},
	{"raft", "local-read", "post", 3},
	{"raft", "index-reused", "post", 3},
	{"raft", noMistake, "post", 3},
	{"raft", noMistake, "packet", 5},

	{"paxos", "promise-not-saved", "", 3},
	{"paxos", "commit-ignores-ballot", "", 3},
	{"paxos", "lease-from-reply", "", 3},
	{"paxos", "accept-keeps-promise", "", 5},
	{"paxos", "promise-hides-snapshot", "", 3},
	{"paxos", "vote-outside-lock", "", 3},
	{"paxos", noMistake, "", 3},
	{"paxos", noMistake, "", 5},

	{"tags", "push-skips-gap", "", 3},
	{"tags", "late-add-accepted", "", 3},
	{"tags", "merge-not-saved", "", 3},
	{"tags", "pull-never-ends", "", 3},
	{"tags", "reap-before-concurrent", "", 3},
	{"tags", "retry-for-ever", "", 3},
	{"tags", noMistake, "", 3},
}

const mistakeRow = "%-7s  %-22s  %-6s  %5v  %5v  %5s  %s\n"

// scoreMistakes prints a row for each named mistake of some programs, or for all, and how many were found. It
// then checks the correct versions, which is all that it does for the name "none".
func (b *benchmark) scoreMistakes(ctx context.Context, out io.Writer, dir string, programs, names []string) error {
	var mistakes, correct []variant
	for _, v := range variants {
		switch {
		case !slices.Contains(programs, v.program):
		case v.mistake == noMistake:
			correct = append(correct, v)
		default:
			mistakes = append(mistakes, v)
		}
	}
	name := func(v variant) string { return v.mistake }
	chosen, err := driver.Choose("mistake", slices.Concat(mistakes, correct[:1]), name, names)
	if err != nil {
		return err
	}
	chosen = slices.DeleteFunc(chosen, func(v variant) bool { return v == correct[0] })
	if err := b.buildLabs(ctx, dir, correct); err != nil {
		return err
	}
	fmt.Fprintf(out, mistakeRow, "PROGRAM", "MISTAKE", "VIA", "PEERS", "SEEDS", "CPU S", "RESULT")
	score := score{budget: b.budget}
	for _, v := range chosen {
		r, err := b.searchWithinBudget(ctx, b.labs[v.program].Explore, b.variantArgs(v), nil)
		if err != nil {
			return fmt.Errorf("%s: %w", v.mistake, err)
		}
		v.print(out, r, score.add(r))
	}
	if len(chosen) > 0 {
		fmt.Fprintln(out, score.summary())
	}
	if !b.twins {
		return nil
	}
	return b.checkCorrect(ctx, out, correct)
}

// buildLabs builds the programs of some variants and their simulations, so that no search pays for that.
func (b *benchmark) buildLabs(ctx context.Context, dir string, some []variant) error {
	b.labs = map[string]driver.Lab{}
	for _, v := range some {
		if _, built := b.labs[v.program]; built {
			continue
		}
		own, err := os.MkdirTemp(dir, v.program)
		if err != nil {
			return err
		}
		if b.labs[v.program], err = driver.Build(ctx, own, ".", "./"+v.program); err != nil {
			return fmt.Errorf("build the lab, which only works in examples/bugs: %w", err)
		}
		if err := b.labs[v.program].Warm(ctx, b.variantArgs(v)...); err != nil {
			return err
		}
	}
	return nil
}

// checkCorrect prints a row for each correct variant.
func (b *benchmark) checkCorrect(ctx context.Context, out io.Writer, correct []variant) error {
	for _, v := range correct {
		s, err := b.labs[v.program].Explore(ctx, b.first, b.lastSeed(), b.variantArgs(v)...)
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

// variantArgs returns the arguments of a search. With one job, no CPU time goes to seeds after a failure.
func (b *benchmark) variantArgs(v variant) []string {
	args := []string{
		v.program + "/" + v.program + ".lab", "--out", b.labs[v.program].Dir, fmt.Sprint("--fast=", b.fast),
		"--jobs", "1", "--shrink", "0", "--until-failure", "--set", "mistake=" + v.mistake, "--set", fmt.Sprint("n=", v.peers),
	}
	if v.via != "" {
		args = append(args, "--set", "via="+v.via)
	}
	return args
}

func (v variant) print(out io.Writer, r result, text string) {
	fmt.Fprintf(out, mistakeRow, v.program, v.mistake, v.via, v.peers, r.runs, r.cpuSeconds(), text)
}

func (r result) cpuSeconds() string { return fmt.Sprintf("%.1f", r.cpu.Seconds()) }

func (r result) firstFailure() string { return fmt.Sprintf("seed %d, %s", r.seeds[0], r.step) }
