package console

import (
	"io"
	"regexp"
	"strings"

	runewidth "github.com/mattn/go-runewidth"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/linewriter"
	"peerlab.example/peerlab/internal/lib/phrase"
)

func newLineWriter(show func(line string)) *linewriter.Writer {
	return linewriter.New(command.MaxOutput, show)
}

// flush writes the incomplete last line of a command's output, if out buffers lines.
func flush(out io.Writer) {
	if w, ok := out.(interface{ Flush() }); ok {
		w.Flush()
	}
}

// Wrap breaks a line between words, so that it fits into width columns. Words that are longer than
// a row are left for the terminal to break. Further rows are indented like the line itself, but at
// least by two blanks, so that they do not look like new lines. A line of JSON stays whole, because
// people copy it.
func Wrap(line string, width int) string {
	if width <= 0 || len(line) <= width || columns(line) <= width || strings.HasPrefix(line, "{") {
		return line
	}
	leadingBlanks := len(line) - len(strings.TrimLeft(line, " "))
	indent := strings.Repeat(" ", max(leadingBlanks, 2))
	if len(indent) > width/2 {
		indent = "  "
	}
	var b strings.Builder
	// used is the width of the current row so far, and empty is set while it has no word.
	used, empty := 0, true
	for rest := line; rest != ""; {
		word := strings.TrimLeft(rest, " ")
		blanks := rest[:len(rest)-len(word)]
		if end := strings.IndexByte(word, ' '); end >= 0 {
			word = word[:end]
		}
		rest = rest[len(blanks)+len(word):]
		size := columns(word)
		fitsThisRow := used+len(blanks)+size <= width
		fitsNextRow := len(indent)+size <= width
		if !empty && !fitsThisRow && fitsNextRow {
			b.WriteString("\n")
			blanks, used = indent, 0
		}
		b.WriteString(blanks + word)
		used = (used+len(blanks)+size-1)%width + 1 // the terminal breaks words that are longer than a row
		empty = false
	}
	return b.String()
}

// columns returns how many columns text takes on a terminal. Colours take none.
func columns(text string) int {
	if strings.Contains(text, "\x1b") {
		text = color.ReplaceAllString(text, "")
	}
	return runewidth.StringWidth(text)
}

// noWrap is the width at which lines are not wrapped.
const noWrap = 0

// cleanLines removes the control characters from all lines of a text. It wraps the lines, unless
// width is noWrap.
func cleanLines(text string, width int) string {
	clean := func(line string) string { return Wrap(phrase.Clean(line), width) }
	return strings.Join(phrase.Each(strings.Split(text, "\n"), clean), "\n")
}

// color is the escape sequence "Select Graphic Rendition" (ECMA-48, 8.3.117).
var color = regexp.MustCompile("\x1b\\[[0-9;]*m")

func cleanKeepingColor(line string) string {
	texts := color.Split(line, -1)
	colors := append(color.FindAllString(line, -1), "") // no colour follows the last text
	var clean strings.Builder                           // a long line can have many colours
	for i, text := range texts {
		clean.WriteString(phrase.Clean(text) + colors[i])
	}
	return clean.String()
}
