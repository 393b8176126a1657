package driver

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// Lab is a binary with the command "coordinator". It runs one search at a time.
type Lab struct {
	Path string
	Dir  string // a temporary directory
}

// Build builds a lab into a temporary directory. The arguments are those of "go build" in the directory source.
func Build(ctx context.Context, dir, source string, args ...string) (Lab, error) {
	l := Lab{filepath.Join(dir, "lab.exe"), dir} // Windows needs the suffix
	cmd := exec.CommandContext(ctx, "go", append([]string{"build", "-C", source, "-o", l.Path}, args...)...)
	if output, err := cmd.CombinedOutput(); err != nil {
		return l, fmt.Errorf("%w\n%s", err, output)
	}
	return l, nil
}

// Search is the result of a search. docs/reference/formats.md describes the fields of its file.
type Search struct {
	Verdict, Error      string
	Runs, Failed, Empty int
	Failures            []Failure

	CPU    time.Duration `json:"-"` // on Unix, with the workers of the simulation
	Output string        `json:"-"` // for people
}

// Failure is a group of seeds that have failed in the same way.
type Failure struct {
	Text, Kind, Result, Error string
	Details                   []string
	Seeds                     []int
	Shrunk                    *Shrunk // nil unless a run has confirmed it
}

// Shrunk has the faults that remain of a failure.
type Shrunk struct {
	Faults   []string
	From     int
	Finished bool
}

// Explore searches the seeds from first to last. The arguments are a suite and further flags.
// Seeds that fail are not an error.
func (l Lab) Explore(ctx context.Context, first, last int, args ...string) (Search, error) {
	file := filepath.Join(l.Dir, "search.json")
	defer os.Remove(file)
	args = slices.Concat([]string{"coordinator", "explore", "--seeds", fmt.Sprint(first, "..", last)}, args)
	cmd := exec.CommandContext(ctx, l.Path, append(args, "--json", file)...)
	cmd.Cancel = func() error { // an interrupted lab removes its temporary files
		if cmd.Process.Signal(os.Interrupt) != nil {
			return cmd.Process.Kill()
		}
		return nil
	}
	output, err := cmd.CombinedOutput()
	s := Search{Output: string(output)}
	data, _ := os.ReadFile(file) // Unmarshal refuses an empty file
	if json.Unmarshal(data, &s) != nil || s.Error != "" || s.Runs == 0 || ctx.Err() != nil {
		err = cmp.Or(ctx.Err(), err, errors.New("it has written no result"))
		return s, fmt.Errorf("%s: %w\n%s", strings.Join(args, " "), err, output)
	}
	s.CPU = cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	return s, nil
}

// Warm runs one seed, so that later searches do not pay for compiling the simulation.
func (l Lab) Warm(ctx context.Context, args ...string) error {
	_, err := l.Explore(ctx, 1, 1, append([]string{"--shrink", "0"}, args...)...)
	return err
}
