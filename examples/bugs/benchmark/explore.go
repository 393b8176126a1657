package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Lines in the output of "coordinator explore".
var (
	failsLine   = regexp.MustCompile(`^seed \d+ fails: (?:.*\.lab:\d+: )?(.*)`)
	seedsLine   = regexp.MustCompile(`^  seeds (\d+(?:, \d+)*)`)
	shrunkLine  = regexp.MustCompile(`^  with (\d+) faults? instead of`)
	summaryLine = regexp.MustCompile(`^(?:PASS|FAIL) .*  (\d+) seeds?(?:, (\d+) failed)?`)
	emptyLine   = regexp.MustCompile(`^(?:PASS|FAIL) .*, (\d+) with nothing to judge`)
)

// result is what one call of explore found.
type result struct {
	runs, failed int
	empty        int    // the runs with nothing to judge
	seeds        []int  // the first of those that failed
	step         string // what failed first
	faults       int    // after shrinking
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

// parse takes the figures from the output of explore.
func parse(output string) (r result) {
	failure := false // whether the lines are about a failure, and not about runs without a verdict
	for line := range strings.SplitSeq(output, "\n") {
		if line != "" && line[0] != ' ' {
			failure = !strings.HasSuffix(line, " has no verdict")
		}
		if m := failsLine.FindStringSubmatch(line); m != nil && failure && r.step == "" {
			r.step = m[1]
		}
		if m := seedsLine.FindStringSubmatch(line); m != nil && failure {
			for word := range strings.SplitSeq(m[1], ", ") {
				seed, _ := strconv.Atoi(word)
				r.seeds = append(r.seeds, seed)
			}
		}
		if m := shrunkLine.FindStringSubmatch(line); m != nil && failure {
			r.faults, _ = strconv.Atoi(m[1])
		}
		if m := summaryLine.FindStringSubmatch(line); m != nil {
			r.runs, _ = strconv.Atoi(m[1])
			r.failed, _ = strconv.Atoi(m[2])
		}
		if m := emptyLine.FindStringSubmatch(line); m != nil {
			r.empty, _ = strconv.Atoi(m[1])
		}
	}
	slices.Sort(r.seeds)
	return r
}

var chaosLine = regexp.MustCompile(`(?m)^lab +chaos .*\n`)

// search counts the failures of one twin. It moves the chaos into an included file, because explore does not
// shrink that.
func (b *benchmark) search(ctx context.Context, suite []byte, twin string, seeds int) (result, error) {
	if err := os.WriteFile(filepath.Join(b.dir, "chaos.lab"), chaosLine.Find(suite), 0o600); err != nil {
		return result{}, err
	}
	flags := []string{"--set", "twin=" + twin, "--seeds", fmt.Sprint("1..", seeds)}
	if !b.count {
		flags = append(flags, "--until-failure")
	}
	return b.explore(ctx, chaosLine.ReplaceAllLiteral(suite, []byte("include \"chaos.lab\"\n")), flags...)
}

// shrink shrinks the failure of each seed. It returns two medians: the faults that remain, and the CPU seconds.
func (b *benchmark) shrink(ctx context.Context, suite []byte, seeds []int) (faults, cpu string, err error) {
	var counts, seconds []float64
	for _, seed := range seeds {
		r, err := b.explore(ctx, suite, "--seeds", fmt.Sprint(seed, "..", seed))
		if err != nil {
			return "", "", err
		}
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

// explore runs "coordinator explore" on the text of a suite.
func (b *benchmark) explore(ctx context.Context, suite []byte, flags ...string) (result, error) {
	path := filepath.Join(b.dir, "suite.lab")
	if err := os.WriteFile(path, suite, 0o600); err != nil {
		return result{}, err
	}
	if b.fast {
		flags = append(flags, "--fast")
	}
	args := append([]string{"coordinator", "explore", path, "--jobs", strconv.Itoa(b.jobs)}, flags...)
	cmd := exec.CommandContext(ctx, b.lab(), args...)
	cmd.Cancel = func() error { // an interrupted lab removes its temporary files
		if cmd.Process.Signal(os.Interrupt) != nil {
			return cmd.Process.Kill()
		}
		return nil
	}
	output, err := cmd.CombinedOutput()
	r := parse(string(output))
	if ctx.Err() != nil || r.failed == 0 && (err != nil || r.runs == 0) {
		return r, fmt.Errorf("explore %s: %v\n%s", strings.Join(flags, " "), cmd.ProcessState, output)
	}
	r.cpu = cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime() // on Unix, with its workers
	return r, nil
}
