package console

import (
	"strings"
	"testing"

	"pgregory.net/rapid"

	"peerlab.example/peerlab/internal/testkit/property"
)

func TestWrap(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name, line string
		width      int
		want       string
	}{
		{"no terminal", "one two three", 0, "one two three"},
		{"fits", "one two", 7, "one two"},
		{"text", "one two three four", 10, "one two\n  three\n  four"},
		{"indented", "    one two three", 12, "    one two\n    three"},
		{"a word that fits nowhere", "see /a/very/long/path for it", 12, "see /a/very/long/path\n  for it"},
		{"wide characters", "世界 世界 世界", 10, "世界 世界\n  世界"},
		{"colours", "\x1b[36mWRN\x1b[0m one two", 11, "\x1b[36mWRN\x1b[0m one two"},
		{"JSON", `{"a": "one two three"}`, 10, `{"a": "one two three"}`},
	} {
		if got := Wrap(tt.line, tt.width); got != tt.want {
			t.Errorf("%s: got\n%s\nwant\n%s", tt.name, got, tt.want)
		}
	}
}

// TestWrapKeepsWords checks that wrapping keeps all words in order, and that no row is too wide.
func TestWrapKeepsWords(t *testing.T) {
	t.Parallel()
	word := rapid.StringMatching(`[a-z]{1,9}`)
	property.Check(t, func(t *rapid.T) {
		line := strings.Join(rapid.SliceOfN(word, 1, 20).Draw(t, "words"), rapid.SampledFrom([]string{" ", "  "}).Draw(t, "blanks"))
		width := rapid.IntRange(20, 40).Draw(t, "width")
		got := Wrap(line, width)
		if strings.Join(strings.Fields(got), " ") != strings.Join(strings.Fields(line), " ") {
			t.Fatalf("Wrap changed the words of %q: got %q", line, got)
		}
		for row := range strings.SplitSeq(got, "\n") {
			if len(row) > width {
				t.Fatalf("%q is wider than %d", row, width)
			}
		}
	})
}
