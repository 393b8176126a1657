package command

import (
	"slices"
	"strings"

	"github.com/google/uuid"
	runewidth "github.com/mattn/go-runewidth"
)

const (
	// columnGap is the number of blanks between two columns.
	columnGap = 2
	// minColumnWidth is the width below which columns are not shortened. Times, numbers and
	// durations fit into it.
	minColumnWidth = 12
	// shortID is the length of a shortened UUID. It is enough to distinguish a thousand members.
	shortID = 8
	// uuidLength is the length of a whole UUID with its dashes.
	uuidLength = 36
)

// alignColumns aligns the cells of rows. All rows must have the same number of cells. Columns that
// do not fit into width are moved to the next line; a width of 0 means no limit. The output stops
// after MaxOutput bytes, because one huge cell makes all rows huge.
func alignColumns(rows [][]string, width int) string {
	var out strings.Builder
	widths := columnWidths(rows)
	for _, row := range rows {
		if out.Len() > MaxOutput {
			break
		}
		line, used := "", 0
		for i, text := range row {
			fits := width <= 0 || used+min(widths[i], minColumnWidth) <= width
			if i > 0 && !fits {
				line, used = strings.TrimRight(line, " ")+"\n  ", columnGap
			}
			line += runewidth.FillRight(text, widths[i]+columnGap)
			used += widths[i] + columnGap
		}
		out.WriteString(strings.TrimRight(line, " ") + "\n")
	}
	return out.String()
}

func columnWidths(rows [][]string) []int {
	var widths []int
	for _, row := range rows {
		widths = append(widths, make([]int, len(row)-len(widths))...)
		for i, text := range row {
			widths[i] = max(widths[i], runewidth.StringWidth(text))
		}
	}
	return widths
}

// shortenColumns makes rows fit into width. It first shortens UUIDs, and then the widest columns.
// The first column stays whole because it names the row. Prose in the last column stays whole
// because it can wrap.
func shortenColumns(rows [][]string, width int) {
	end := len(rows[0]) // after the last column that can be shortened
	// If the last column has prose, leave it out, and reserve a minimal width for it.
	endsInProse := func(row []string) bool { return strings.Contains(row[len(rows[0])-1], " ") }
	if slices.ContainsFunc(rows[1:], endsInProse) { // rows[0] is the heading
		end--
		width -= minColumnWidth + columnGap
	}
	// excess returns by how much the columns before end are too wide.
	excess := func(widths []int) int {
		total := -columnGap // no gap follows the last column
		for _, w := range widths[:end] {
			total += w + columnGap
		}
		return total - width
	}
	if excess(columnWidths(rows)) <= 0 {
		return
	}
	for _, row := range rows {
		for i, text := range row {
			if len(text) == uuidLength && uuid.Validate(text) == nil {
				row[i] = text[:shortID] + "…"
			}
		}
	}
	widths := columnWidths(rows)
	for over := excess(widths); over > 0 && end > 1; over-- {
		shrinkable := widths[1:end]
		widest := slices.Index(shrinkable, slices.Max(shrinkable))
		if shrinkable[widest] <= minColumnWidth {
			break
		}
		shrinkable[widest]--
	}
	for _, row := range rows {
		for i := 1; i < end; i++ {
			row[i] = cutMiddle(row[i], widths[i])
		}
	}
}

// cutMiddle shortens a text, but keeps its beginning and end, such as the host and port of an
// address.
func cutMiddle(text string, width int) string {
	textWidth := runewidth.StringWidth(text)
	if textWidth <= width {
		return text
	}
	kept := width - 1 // the … takes one column
	endWidth := kept / 2
	beginning := runewidth.Truncate(text, kept-endWidth, "")
	end := runewidth.TruncateLeft(text, textWidth-endWidth, "")
	return beginning + "…" + end
}
