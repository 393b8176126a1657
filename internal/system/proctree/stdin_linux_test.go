package proctree

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

func openStdin(t *testing.T) (*os.File, *Stdin) {
	t.Helper()
	r, w, err := os.Pipe()
	check(t, err)
	in := NewStdin(w)
	t.Cleanup(func() { _, _ = in.Close(), r.Close() })
	return r, in
}

func TestStdinFillsThePipe(t *testing.T) {
	t.Parallel()
	r, in := openStdin(t)
	for range 1000 {
		_, err := io.WriteString(in, "line\n")
		check(t, err)
	}
	buffer := make([]byte, 1<<16)
	for _, want := range []int{999, 1} {
		n, err := r.Read(buffer)
		if got := strings.Count(string(buffer[:n]), "\n"); got != want || err != nil {
			t.Fatalf("a read got %d lines and error %v, want %d", got, err, want)
		}
	}
}

// TestStdinWakesPollingReader reads like a program that polls before it takes a line from its buffer.
func TestStdinWakesPollingReader(t *testing.T) {
	t.Parallel()
	const count, patience = 6000, 60_000 // ms
	line := func(i int) string { return fmt.Sprintln(i, strings.Repeat("x", i%50)) }
	r, in := openStdin(t)
	go func() {
		for i := 0; i < count; i += 3 { // Write fails only after the test has failed
			_, _ = io.WriteString(in, line(i))
			_, _ = io.WriteString(in, line(i+1)+line(i+2))
		}
	}()
	lines, readable := bufio.NewReader(r), []unix.PollFd{{Fd: int32(r.Fd()), Events: unix.POLLIN}}
	for i := 0; i < count; {
		switch n, err := unix.Poll(readable, patience); {
		case err != nil: // a signal has interrupted it
			continue
		case n == 0:
			t.Fatalf("the pipe is empty before line %d, with %d bytes in the buffer", i, lines.Buffered())
		}
		if got, err := lines.ReadString('\n'); got != line(i) {
			t.Fatalf("got %q and error %v, want %q", got, err, line(i))
		}
		i++
	}
}

func TestStdinClosesWithoutReader(t *testing.T) {
	t.Parallel()
	_, in := openStdin(t)
	_, err := io.WriteString(in, "in the pipe\nheld\n")
	check(t, err)
	check(t, in.Close())
	if _, err := io.WriteString(in, "late\n"); err == nil {
		t.Error("a write after Close got no error")
	}
}
