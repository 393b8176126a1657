package term

import (
	"slices"

	runewidth "github.com/mattn/go-runewidth"
)

// Prompt returns the text before the line, such as "alice (3 alive)> ". While alarm is set, the text
// is red. Run calls it several times a second, so it must not block.
type Prompt func() (text string, alarm bool)

// layout is a text broken into the rows of a window.
type layout struct {
	rows []string
	// x and y are the column and the row of the cursor, from 0.
	x, y int
}

// continued is the prompt before every line of a text except the first.
const continued = "> "

// arrange breaks text into rows of at most cols columns. The cursor is before text[at].
func arrange(text []rune, at, cols int) layout {
	cols = max(cols, 2) // a wide character needs two columns
	var l layout
	row, width := "", 0
	endRow := func() {
		l.rows = append(l.rows, row)
		row, width = "", 0
	}
	for i, r := range append(slices.Clip(text), 0) { // the cursor can be after the text
		wide := runewidth.RuneWidth(r)
		if width+wide > cols || i == at && width == cols {
			endRow()
		}
		if i == at {
			l.x, l.y = width, len(l.rows)
		}
		switch {
		case r == '\n':
			endRow()
			row, width = continued, len(continued)
		case i < len(text):
			row, width = row+string(r), width+wide
		}
	}
	endRow()
	return l
}

// pad makes text exactly cols columns wide.
func pad(text string, cols int) string {
	return runewidth.FillRight(runewidth.Truncate(text, cols, "…"), cols)
}

// Colours of the prompt and of the offers, as parameters of "Select Graphic Rendition" (ECMA-48,
// 8.3.117).
const (
	blue       = "0;94;49"
	red        = "0;91;49"
	offerColor = "0;97;46"
	aboutColor = "0;30;106"
	reverse    = "0;7"
)

func paint(color, text string) string {
	if color == "" || text == "" {
		return text
	}
	return "\x1b[" + color + "m" + text + "\x1b[0m"
}

// scroll returns the rows to show in a window of the given height, and the index of the first. Row
// y is always visible. first is the previous index, and scroll changes it as little as possible.
func scroll[T any](rows []T, y, height, first int) (shown []T, from int) {
	from = max(first, y-height+1)              // scroll down to row y
	from = min(from, y)                        // scroll up to row y
	from = max(0, min(from, len(rows)-height)) // stay within the rows
	return rows[from:min(len(rows), from+height)], from
}
