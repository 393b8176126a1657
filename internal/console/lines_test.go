package console

import (
	"bytes"
	"context"
	"io"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testkit/need"
)

func TestLineWriterIsBounded(t *testing.T) {
	t.Parallel()
	var lines []int
	w := newLineWriter(func(line string) { lines = append(lines, len(line)) })
	for range 5 {
		_, _ = w.Write(bytes.Repeat([]byte("x"), command.MaxOutput/2))
	}
	if diff := cmp.Diff([]int{command.MaxOutput, command.MaxOutput}, lines); diff != "" {
		t.Error(diff)
	}
}

// TestLongLinesStayOne checks that a long line that arrives in pieces stays one line and is cleaned
// as a whole. In a log file, only its trailing carriage return is removed.
func TestLongLinesStayOne(t *testing.T) {
	t.Parallel()
	line := strings.Repeat("\x1b[1;31m世é\x1b[0m\x1b[2J\u202e\r.", 10_000)
	var out, aside, file bytes.Buffer
	o := NewOutput(&out, &aside)
	for _, w := range []io.Writer{o.Command(), o.Notes(), NewOutput(io.Discard, &file).Log()} {
		for rest := line + "\r\n"; rest != ""; {
			n, _ := io.WriteString(w, rest[:min(1001, len(rest))])
			rest = rest[n:]
		}
		_, _ = io.WriteString(w, "next\n")
	}
	want := phrase.Clean(line) + "\nnext\n"
	if out.String() != want || aside.String() != want {
		t.Errorf("standard output has %d bytes in %d lines, and standard error has %d bytes; want %d bytes in 2 lines", out.Len(), strings.Count(out.String(), "\n"), aside.Len(), len(want))
	}
	if want := line + "\nnext\n"; file.String() != want {
		t.Errorf("the log has %d bytes in %d lines, want %d in 2", file.Len(), strings.Count(file.String(), "\n"), len(want))
	}
}

// TestLongLinesAreNotMixed checks that other output does not interrupt a long line.
func TestLongLinesAreNotMixed(t *testing.T) {
	t.Parallel()
	var out bytes.Buffer
	o := NewOutput(&out, io.Discard)
	long, other := o.Command(), o.Command()
	x := strings.Repeat("x", 100_000)
	_, _ = io.WriteString(long, x)
	_, _ = io.WriteString(other, "other\n")
	_, _ = io.WriteString(long, "rest\n")
	if want := "other\n" + x + "rest\n"; out.String() != want {
		t.Errorf("the output has %d bytes, want %d; it ends with %q", out.Len(), len(want), out.String()[max(0, out.Len()-30):])
	}
}

// TestLongShellLine checks that a long line stays one line when a shell command writes it in small
// pieces.
func TestLongShellLine(t *testing.T) {
	t.Parallel()
	need.Unix(t, "shell")
	b, _ := newTestBackend(t)
	var out bytes.Buffer
	w := NewOutput(&out, io.Discard).Command()
	if err := b.RunLines(context.Background(), "-e", `shell head -c 200000 /dev/zero | tr "\0" x`, w); err != nil {
		t.Fatal(err)
	}
	if lines := strings.Count(out.String(), "\n"); lines != 1 || out.Len() != 200001 {
		t.Errorf("%d bytes in %d lines, want 200001 in 1", out.Len(), lines)
	}
}

// TestLongRemoteLine checks that a long line of a remote peer, which is sent in several messages,
// arrives as one line, cut at the limit.
func TestLongRemoteLine(t *testing.T) {
	t.Parallel()
	client, _ := dialTest(t)
	var out bytes.Buffer
	w := NewOutput(&out, io.Discard).Command()
	err := newTestSession(t, remoteOf(t, client)).RunLines(context.Background(), "-e", "huge", w)
	if !strings.Contains(message(err), "the result as JSON is longer") {
		t.Fatal(err)
	}
	line, notice, _ := strings.Cut(out.String(), "\n")
	if len(line) != maxRemoteOutput || strings.Count(notice, "\n") != 1 {
		t.Errorf("got a line of %d bytes, then %.200q; want %d bytes, then a notice in one line", len(line), notice, maxRemoteOutput)
	}
}
