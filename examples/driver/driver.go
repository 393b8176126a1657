// Package driver runs searches for the benchmarks in examples/bugs and findings/published. It
// starts "peerlab explore", and reads the file of --json.
//
// It is a module without dependencies, so that it cannot change the versions in findings/published.
package driver

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strings"
)

// Verdict is the error of a benchmark that could search, but got a wrong result.
type Verdict string

func (v Verdict) Error() string { return string(v) }

// IsVerdict reports whether an error is or wraps a Verdict.
func IsVerdict(err error) bool { return errors.As(err, new(Verdict)) }

// Run calls a benchmark with a temporary directory, and with a context that Ctrl-C ends. It prints the
// error, and returns the exit code: 1 for a Verdict, and 2 for any other error.
func Run(name string, benchmark func(ctx context.Context, dir string) error) int {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	dir, err := os.MkdirTemp("", name)
	if err == nil {
		defer os.RemoveAll(dir)
		err = benchmark(ctx, dir)
	}
	if err == nil {
		return 0
	}
	fmt.Fprintf(os.Stderr, "%s: %v\n", name, err)
	if IsVerdict(err) {
		return 1
	}
	return 2
}

// Choose returns the chosen items, or all if none is chosen. kind says in errors what an item is.
func Choose[T any](kind string, all []T, name func(T) string, chosen []string) ([]T, error) {
	if len(chosen) == 0 {
		return all, nil
	}
	var known []string
	for _, item := range all {
		known = append(known, name(item))
	}
	var items []T
	for _, wanted := range chosen {
		i := slices.Index(known, wanted)
		if i < 0 {
			return nil, fmt.Errorf("there is no %s %q; write flags first, and then some of %s", kind, wanted, strings.Join(known, ", "))
		}
		items = append(items, all[i])
	}
	return items, nil
}
