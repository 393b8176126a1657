package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Lines in the output of "coordinator explore".
var (
	failsLine   = regexp.MustCompile(`(?m)^seed (\d+) fails: `)
	summaryLine = regexp.MustCompile(`(?m)^(?:PASS|FAIL|ENDED) .*  (\d+) seeds?\b`)
	emptyLine   = regexp.MustCompile(`(?m)^(?:PASS|FAIL|ENDED) .*, (\d+) with nothing to judge`)
	faultsLine  = regexp.MustCompile(`(?m)^  with (\d+) faults? instead of (\d+)`)
)

// shortestRound leaves a search the time for at least one seed.
const shortestRound = 20 * time.Second

// lab runs a binary of peerlab with one version of one suite.
type lab struct {
	peerlab string
	suite   []string // the file, and flags for it
}

// result is the outcome of a search.
type result struct {
	found  bool // the last seed has shown the bug
	seeds  int
	empty  int   // how many seeds had nothing to judge
	others []int // the seeds that failed in another way
	cpu    time.Duration
}

// search tries the seeds from 1 to last until one shows the bug, or until it has used limit of CPU time.
func (l lab) search(ctx context.Context, sign string, last int, limit time.Duration) (r result, err error) {
	if limit <= 0 {
		return r, nil
	}
	if err := l.build(ctx); err != nil {
		return r, err
	}
	// Explore writes a suite for each failure. Only those of shrink belong beside the user's files.
	dir, err := os.MkdirTemp("", "published")
	if err != nil {
		return r, err
	}
	defer os.RemoveAll(dir)
	l.suite = slices.Concat(l.suite, []string{"--out", dir})
	shows := regexp.MustCompile(sign).MatchString
	for !r.found && r.seeds < last && r.cpu < limit && ctx.Err() == nil {
		// A busy machine gives less CPU time than passes, so this may take several rounds.
		round, cancel := context.WithTimeout(ctx, max(limit-r.cpu, shortestRound))
		out, cpu, err := l.explore(round, r.seeds+1, last, failsLine)
		cut := round.Err() != nil
		cancel()
		if err != nil && !cut {
			return r, err
		}
		r.seeds += number(summaryLine, out)
		r.empty += number(emptyLine, out)
		r.cpu += cpu
		if !failsLine.MatchString(out) {
			continue
		}
		if r.found = shows(out); !r.found {
			r.others = append(r.others, r.seeds)
		}
	}
	return r, nil
}

// build fills peerlab's cache with a run that ends at once, so that a search does not pay for the build.
func (l lab) build(ctx context.Context) error {
	cmd := l.command(ctx, "run", "--runner", "sim", "--timeout", "1ms")
	if out, err := cmd.CombinedOutput(); !strings.Contains(string(out), "\nFAIL ") {
		return fmt.Errorf("build the programs of %s: %w\n%s", l.suite[0], err, out)
	}
	return nil
}

// shrink says how many faults of a failing seed remain. Explore writes them to a file beside the suite.
func (l lab) shrink(ctx context.Context, sign string, seed int, limit time.Duration) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	out, _, err := l.explore(ctx, seed, seed, nil)
	_, out, _ = strings.Cut(out, "\n1 of 1 seed: ") // what comes before is not shrunk
	m := faultsLine.FindStringSubmatch(out)
	switch {
	case m == nil || !regexp.MustCompile(sign).MatchString(out):
		return "not shrunk", err
	case ctx.Err() != nil:
		return m[1] + " of " + m[2] + ", unfinished", nil
	}
	return m[1] + " of " + m[2], nil
}

// explore returns the output and the CPU time of a search. It interrupts the search when ctx ends,
// or at a line that matches until.
func (l lab) explore(ctx context.Context, first, last int, until *regexp.Regexp) (string, time.Duration, error) {
	ctx, interrupt := context.WithCancel(ctx)
	defer interrupt()
	cmd := l.command(ctx, "explore", "--jobs", "1", "--until-failure", "--shrink", "1000h", "--seeds", fmt.Sprint(first, "..", last))
	pipe, err := cmd.StdoutPipe()
	if err != nil {
		return "", 0, err
	}
	cmd.Stderr = cmd.Stdout
	if err := cmd.Start(); err != nil {
		return "", 0, err
	}
	var out strings.Builder
	for lines := bufio.NewScanner(pipe); lines.Scan(); {
		fmt.Fprintln(&out, lines.Text())
		if until != nil && until.Match(lines.Bytes()) {
			interrupt()
		}
	}
	if err = cmd.Wait(); summaryLine.MatchString(out.String()) {
		err = nil // explore also exits with an error after a failure or an interrupt
	} else {
		err = fmt.Errorf("explore %s: %v\n%s", l.suite[0], cmd.ProcessState, &out)
	}
	return out.String(), cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime(), err
}

func (l lab) command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, l.peerlab, append(append([]string{"coordinator"}, args...), l.suite...)...)
	cmd.Cancel = func() error { // an interrupted search prints its results
		if cmd.Process.Signal(os.Interrupt) != nil {
			return cmd.Process.Kill()
		}
		return nil
	}
	return cmd
}

// number returns the number that the first group of an expression matches, or 0.
func number(re *regexp.Regexp, text string) int {
	m := re.FindStringSubmatch(text)
	if m == nil {
		return 0
	}
	n, _ := strconv.Atoi(m[1])
	return n
}
