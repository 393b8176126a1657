package term

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	runewidth "github.com/mattn/go-runewidth"
	"pgregory.net/rapid"

	"peerlab.example/peerlab/internal/testkit/property"
)

func TestArrange(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		text string // with a | at the cursor
		rows []string
		x, y int
	}{
		{"|", []string{""}, 0, 0},
		{"> say|", []string{"> say"}, 5, 0},
		{"> 345|678", []string{"> 345678"}, 5, 0},
		{"> 345678|", []string{"> 345678", ""}, 0, 1},
		{"> 345678|9", []string{"> 345678", "9"}, 0, 1},
		{"> 3456789|", []string{"> 345678", "9"}, 1, 1},
		{"> 世世世|", []string{"> 世世世", ""}, 0, 1},
		{"> 3世世|世", []string{"> 3世世", "世"}, 0, 1},
		{"> e\u0301e\u0301|", []string{"> e\u0301e\u0301"}, 4, 0},
		{"> one\ntwo|\n", []string{"> one", "> two", "> "}, 5, 1},
		{"> one|\ntwo", []string{"> one", "> two"}, 5, 0},
		{"> 345678|\nx", []string{"> 345678", "", "> x"}, 0, 1},
		{"> 345678\n|x", []string{"> 345678", "> x"}, 2, 1},
	} {
		before, after, _ := strings.Cut(tc.text, "|")
		l := arrange([]rune(before+after), len([]rune(before)), 8)
		if d := cmp.Diff(tc.rows, l.rows); d != "" || l.x != tc.x || l.y != tc.y {
			t.Errorf("%q: the cursor is at %d, %d, want %d, %d; rows: %s", tc.text, l.x, l.y, tc.x, tc.y, d)
		}
	}
}

// TestArrangeKeepsTheText checks that all of the text is kept, that no row is too wide, and that
// the cursor is on a row.
func TestArrangeKeepsTheText(t *testing.T) {
	t.Parallel()
	property.Check(t, func(t *rapid.T) {
		text := rapid.SliceOf(rapid.SampledFrom([]rune("ab世👍\u0301\u200dü "))).Draw(t, "text")
		at, cols := rapid.IntRange(0, len(text)).Draw(t, "cursor"), rapid.IntRange(1, 9).Draw(t, "columns")
		l := arrange(text, at, cols)
		if got := strings.Join(l.rows, ""); got != string(text) {
			t.Fatalf("%q became %q", string(text), got)
		}
		for _, row := range l.rows {
			if w := runewidth.StringWidth(row); w > max(cols, 2) {
				t.Fatalf("row %q has %d columns in a window of %d", row, w, cols)
			}
		}
		if l.y >= len(l.rows) || l.x > cols+1 {
			t.Fatalf("the cursor is at %d, %d of %q", l.x, l.y, l.rows)
		}
	})
}

func TestScroll(t *testing.T) {
	t.Parallel()
	rows := []string{"0", "1", "2", "3", "4"}
	first := 0
	for _, tc := range []struct{ y, height, first int }{
		{0, 3, 0}, {2, 3, 0}, {3, 3, 1}, {4, 3, 2}, {2, 3, 2}, {1, 3, 1}, {4, 9, 0}, {4, 1, 4},
	} {
		var shown []string
		shown, first = scroll(rows, tc.y, tc.height, first)
		if first != tc.first || len(shown) != min(tc.height, len(rows)) || shown[0] != rows[first] {
			t.Errorf("row %d in a window of %d rows: got %q from index %d, want index %d", tc.y, tc.height, shown, first, tc.first)
		}
	}
}
