package prompt

import (
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/lab"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

func TestNoInputIsDroppedSilently(t *testing.T) {
	t.Parallel()
	broken := errors.New("the disk is broken")
	text := "one\r\n" + strings.Repeat("x", 3*maxLineBytes) + "\ntwo"
	var out strings.Builder
	cfg := Config{Out: &out}
	cfg.Lines, cfg.ReadError = ReadLines(io.MultiReader(strings.NewReader(text), iotest.ErrReader(broken)))
	p, n := New(cfg, &lab.Job{Suite: &suite.Suite{}}), &fakeRunner{}
	p.runner = n
	if _, err := p.readLoop(t.Context()); !errors.Is(err, broken) || !p.Failed() || !slices.Equal(n.lines, []string{"one", "two"}) {
		t.Errorf("got %v, failed %t, %d lines", err, p.Failed(), len(n.lines))
	}
	if got := out.String(); !strings.Contains(got, "error: the line is longer than") || len(got) > 1000 {
		t.Errorf("got %.1000q, want a short error", got)
	}
}

func TestFailuresInTheBackgroundAreObjectsOfTheirOwn(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	p := New(Config{Out: &out, JSON: true}, &lab.Job{Suite: &suite.Suite{}})
	p.result = &lineResult{Line: "lab sleep 3s"}
	p.Follow(record.Change{Step: &record.Step{Text: "bob fail &", Status: record.Failed}})
	p.Follow(record.Change{Problem: &record.Problem{Text: "bob died"}})
	for _, want := range []string{`{"line":"bob fail &","ok":false,`, `{"ok":false,"error":"bob died"}`} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("got %s, want %s in it", &out, want)
		}
	}
}

func TestFileName(t *testing.T) {
	t.Parallel()
	for typed, want := range map[string]string{
		`"my test.lab"`: "my test.lab", `'a"b'`: `a"b`, "my test.lab": "my test.lab", "it's.lab": "it's.lab", "-x": "-x",
		"": "", `""`: "", `"open`: "", `"a" "b"`: "",
	} {
		if got, err := fileName(typed); got != want || (err != nil) != (want == "") {
			t.Errorf("%s: got %q, %v, want %q", typed, got, err, want)
		}
	}
}
