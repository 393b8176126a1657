package runner

import (
	"errors"
	"io"
	"os"
	"slices"
	"syscall"
	"testing"
)

// TestFullDisk checks that lost output is reported once, and that the process can continue.
func TestFullDisk(t *testing.T) {
	t.Parallel()
	full, err := os.OpenFile("/dev/full", os.O_WRONLY, 0)
	if err != nil {
		t.Skip(err)
	}
	var failures []error
	out := &Output{log: full, failed: func(err error) { failures = append(failures, err) }}
	defer out.Close()
	for _, line := range []string{"one\n", "two\n"} {
		if _, err := io.WriteString(out, line); err != nil {
			t.Error(err)
		}
	}
	if len(failures) != 1 || !errors.Is(failures[0], syscall.ENOSPC) {
		t.Errorf("got %v, want %v once", failures, syscall.ENOSPC)
	}
	if got := out.Tail(9); !slices.Equal(got, []string{"one", "two"}) {
		t.Errorf("got output %q, want two lines", got)
	}
}
