package console

import (
	"bytes"
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/testkit/released"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

func TestHistory(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "history")
	h := NewHistory(path)
	for _, l := range []string{"one", "one", " secret", "", "two words", "esc\x1b[2J", "say 'two\nlines'", "one"} {
		if err := h.Add(l); err != nil {
			t.Error(err)
		}
	}
	want := []string{"one", "two words", "esc[2J", "say 'two\nlines'", "one"}
	if diff := cmp.Diff(want, h.Lines()); diff != "" {
		t.Error(diff)
	}
	if diff := cmp.Diff(want, NewHistory(path).Lines()); diff != "" {
		t.Errorf("a new History reads other lines from the file (-want +got):\n%s", diff)
	}
	testfile.WantMode(t, path, 0o600)
	if got, err := h.Expand(" !es "); got != "esc[2J" || err != nil {
		t.Errorf("blanks around !es: got %q, %v", got, err)
	}
	for line, want := range map[string]string{
		"!2": "two words", "!!": "one", "!tw": "two words", "!": "!", "no": "no",
	} {
		if got, err := h.Expand(line); got != want || err != nil {
			t.Errorf("%q becomes %q, %v; want %q", line, got, err, want)
		}
	}
	for _, line := range []string{"!9", "!x"} {
		if got, err := h.Expand(line); err == nil {
			t.Errorf("%q becomes %q, want an error", line, got)
		}
	}
}

func TestHistoryIsBounded(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "history")
	var text strings.Builder
	for i := range 3*historyCap + 1 {
		_, _ = fmt.Fprintf(&text, "line %d\n", i)
	}
	if err := os.WriteFile(path, []byte(text.String()), 0o644); err != nil {
		t.Fatal(err)
	}
	h := NewHistory(path)
	if n := len(h.Lines()); n != historyCap || h.Lines()[0] != fmt.Sprintf("line %d", 2*historyCap+1) {
		t.Errorf("the history has %d lines and begins with %q", n, h.Lines()[0])
	}
	_ = h.Add("new")
	data, err := os.ReadFile(path)
	if err != nil || bytes.Count(data, []byte("\n")) != historyCap+1 {
		t.Errorf("the file has %d lines (error %v), want historyCap + 1", bytes.Count(data, []byte("\n")), err)
	}
	testfile.WantMode(t, path, 0o600)
}

func TestHistoryWithoutFile(t *testing.T) {
	t.Parallel()
	h := NewHistory(filepath.Join(t.TempDir(), "no", "such", "directory"))
	if first, second := h.Add("one"), h.Add("two"); first == nil || second != nil {
		t.Errorf("Add = %v and then %v, want the error once", first, second)
	}
	if len(h.Lines()) != 2 {
		t.Errorf("got %d lines in memory, want 2", len(h.Lines()))
	}
	b, _ := newTestBackend(t)
	var out bytes.Buffer
	b.History = h
	o := b.Execute(context.Background(), "history tw", &out)
	if o.Err != nil || out.String() != "NUMBER  LINE\n2       two\n" {
		t.Errorf("history tw: got error %v and output %q, want only the line two", o.Err, out.String())
	}
}

func TestReleasedHistory(t *testing.T) {
	t.Parallel()
	for _, commit := range released.With("history") {
		text, err := fs.ReadFile(released.Files(commit), "history")
		lines := NewHistory(testfile.Temp(t, "history", string(text))).Lines()
		if got := strings.Join(lines, "\n") + "\n"; err != nil || got != string(text) {
			t.Errorf("%s: got %q and error %v, want %q", commit, got, err, text)
		}
	}
}
