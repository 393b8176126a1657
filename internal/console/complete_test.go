package console

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testkit/need"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

func TestPanicInCompletion(t *testing.T) {
	t.Parallel()
	b, _ := newTestBackend(t)
	if offers, _ := b.Complete(context.Background(), "trap ", 5); len(offers) != 0 {
		t.Errorf("got offers %v from a completer that panics, want none", offers)
	}
	if o := b.Execute(context.Background(), "trap x", io.Discard); o.Err != nil {
		t.Error(o.Err)
	}
}

func TestCompleteFiles(t *testing.T) {
	t.Parallel()
	need.Unix(t, "file names")
	dir := t.TempDir() + "/"
	for _, name := range []string{"a.txt", "a b.txt", ".hidden", "bad\x1bname"} {
		testfile.Write(t, dir+name, "")
	}
	if err := os.Mkdir(filepath.Join(dir, "adir"), 0o700); err != nil {
		t.Fatal(err)
	}
	b, _ := newTestBackend(t)
	for prefix, want := range map[string][]string{
		"a":    {command.Quote(dir + "a b.txt"), dir + "a.txt", dir + "adir/"},
		"":     {command.Quote(dir + "a b.txt"), dir + "a.txt", dir + "adir/"},
		".":    {dir + ".hidden"},
		"none": nil,
		"x/y":  nil,
	} {
		for _, before := range []string{"execute ", "help > "} {
			line := before + dir + prefix
			offers, start := b.Complete(context.Background(), line, len(line))
			got := phrase.Each(offers, func(o app.Suggestion) string { return o.Text })
			if start != len(before) || !slices.Equal(got, want) {
				t.Errorf("%q: offers %q from %d, want %q", line, got, start, want)
			}
		}
	}
}

// TestCompleteKindsOfEvents checks that after a comma, only kinds that are not in the list yet are
// offered, and that every offer is valid.
func TestCompleteKindsOfEvents(t *testing.T) {
	t.Parallel()
	b, _ := newTestBackend(t)
	for line, want := range map[string][]string{
		"events on kind=join":             {"kind=joined"},
		"events on kind=joined,le":        {"kind=joined,left"},
		"events on kind=joined,left,lost": {"kind=joined,left,lost"},
		"events on left kind=left,joi":    {"kind=left,joined"},
		"events on joined,jo":             nil,
		"events off kind=joined,le":       nil,
	} {
		offers, _ := b.Complete(context.Background(), line, len(line))
		var got []string
		for _, o := range offers {
			got = append(got, o.Text)
			if note := misspelledKindNote(strings.Split(strings.TrimPrefix(o.Text, "kind="), ",")); note != "" {
				t.Errorf("%q: the offer %q is not valid: %s", line, o.Text, note)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%q: offers %q, want %q", line, got, want)
		}
	}
}

// TestCompleteAfterFreeText checks that only commands are offered after a ; that ends free text.
func TestCompleteAfterFreeText(t *testing.T) {
	t.Parallel()
	_, exec := newTestBackend(t)
	s := newTestSession(t, onlyParse{exec})
	s.aliases = map[string]string{"ml": "member list", "loop": "loop"}
	const line = "set output member;"
	offers, _ := s.Complete(context.Background(), line, len(line))
	got := phrase.Each(offers, func(o app.Suggestion) string { return o.Text })
	if !slices.Contains(got, "ml") || slices.Contains(got, "loop") {
		t.Errorf("got %q, want ml, but not the alias that leads nowhere", got)
	}
}
