package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
)

// Lines in the output of "coordinator explore".
var (
	failsLine   = regexp.MustCompile(`^seed (\d+) fails: (?:.*\.lab:\d+: )?(.*)`)
	summaryLine = regexp.MustCompile(`^(?:PASS|FAIL) .*  (\d+) seeds?(?:, (\d+) failed)?`)
)

// result is what a search found.
type result struct {
	first        int    // the first failing seed, or 0
	step         string // what failed with that seed
	runs, failed int    // 0 if the search stopped at the first failure
}

func (r result) String() string {
	switch {
	case r.failed > 0:
		return fmt.Sprintf("seed %d; %d of %d fail", r.first, r.failed, r.runs)
	case r.first > 0:
		return fmt.Sprintf("seed %d fails", r.first)
	case r.runs > 0:
		return fmt.Sprintf("%d seeds pass", r.runs)
	}
	return "-"
}

// read takes the figures from a line of output.
func (r *result) read(line string) {
	if m := failsLine.FindStringSubmatch(line); m != nil {
		if seed, _ := strconv.Atoi(m[1]); r.first == 0 || seed < r.first {
			r.first, r.step = seed, m[2]
		}
	}
	if m := summaryLine.FindStringSubmatch(line); m != nil {
		r.runs, _ = strconv.Atoi(m[1])
		r.failed, _ = strconv.Atoi(m[2])
	}
}

// explore searches for failures of one twin.
func (b *benchmark) explore(ctx context.Context, suite, twin string) (r result, err error) {
	args, err := b.prepare(suite, twin)
	if err != nil {
		return r, err
	}
	searching, stop := context.WithCancel(ctx)
	defer stop()
	cmd := exec.CommandContext(searching, b.lab(), args...)
	cmd.Cancel = func() error { // an interrupted lab removes its temporary files
		if cmd.Process.Signal(os.Interrupt) != nil {
			return cmd.Process.Kill()
		}
		return nil
	}
	pipe, err := cmd.StdoutPipe()
	if err != nil {
		return r, err
	}
	cmd.Stderr = cmd.Stdout
	if err := cmd.Start(); err != nil {
		return r, err
	}
	var output strings.Builder
	for lines := bufio.NewScanner(pipe); lines.Scan(); {
		fmt.Fprintln(&output, lines.Text())
		if searching.Err() == nil {
			r.read(lines.Text())
		}
		if r.first != 0 && !b.count {
			stop() // shrinking the failure would take longer than finding it
		}
	}
	if err := cmd.Wait(); ctx.Err() != nil || r.first == 0 && (err != nil || r.runs == 0) {
		return r, fmt.Errorf("explore %s with twin=%s: %v\n%s", suite, twin, cmd.ProcessState, &output)
	}
	return r, nil
}

// prepare returns the arguments of a search. It copies the suite, because explore writes failures
// beside it.
func (b *benchmark) prepare(suite, twin string) ([]string, error) {
	text, err := os.ReadFile(suite)
	if err != nil {
		return nil, err
	}
	path := filepath.Join(b.dir, suite)
	args := []string{"coordinator", "explore", path, "--set", "twin=" + twin, "--seeds", fmt.Sprint("1..", b.seeds)}
	if b.fast {
		args = append(args, "--fast")
	}
	if !b.count {
		args = append(args, "--until-failure")
	}
	if twin == "buggy" {
		args = append(args, "--jobs", "1") // with several jobs, a later seed may fail first
	}
	return args, os.WriteFile(path, text, 0o600)
}
