//go:build linux || darwin || freebsd || netbsd || openbsd

package term

import (
	"context"
	"fmt"
	"strings"

	runewidth "github.com/mattn/go-runewidth"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/lib/phrase"
)

const (
	// popupRows is the maximum number of offers on the screen.
	popupRows = 6
	// popupCols is the minimum width of the popup.
	popupCols = 8
	// cellPadding is the number of blanks around a text or a description, one on each side.
	cellPadding = 2
)

// popup shows completions at the cursor.
type popup struct {
	open     bool             // whether to show offers, because the user types or pressed Tab
	offers   []app.Suggestion // nil until they are fetched
	start    int              // the start of the word that an offer replaces
	selected int              // from 1; 0 if no offer is selected
	first    int              // the index of the offer in the first row
}

// fetchOffers fetches the offers, unless the popup already has them.
func (f *promptLoop) fetchOffers() {
	p := &f.popup
	if p.offers != nil {
		return
	}
	p.offers = []app.Suggestion{}
	cursor := len(f.editor.Document().TextBeforeCursor())
	var offers []app.Suggestion
	offers, p.start = f.Complete(context.Background(), f.editor.Text(), cursor)
	for _, o := range offers {
		if o.Text != "" && phrase.Clean(o.Text) == o.Text {
			p.offers = append(p.offers, app.Suggestion{Text: o.Text, Description: phrase.Clean(o.Description)})
		}
	}
}

// choose selects the next or the previous offer, and inserts it. After the last offer, it restores
// the typed text.
func (f *promptLoop) choose(step int) {
	p, e := &f.popup, &f.editor
	n := len(p.offers) + 1
	next := (p.selected + step + n) % n
	f.dismiss()
	if next > 0 {
		p.selected = next
		e.typing = false // so that dismiss can undo it
		e.replace(e.Document().TextBeforeCursor()[p.start:], "", p.offers[next-1].Text)
	}
}

// dismiss removes the selected offer from the text, and restores what the user had typed.
func (f *promptLoop) dismiss() {
	if f.popup.selected > 0 {
		f.editor.undo()
		f.popup.selected = 0
	}
}

// draw returns at most room rows of the popup. at is the column where the completed word begins.
func (p *popup) draw(room, cols, at int, color bool) []string {
	rows := min(popupRows, room, len(p.offers))
	if len(p.offers) > rows && rows == room && room > 1 {
		rows-- // the last row shows how many more there are
	}
	if rows <= 0 || cols < popupCols {
		return nil
	}
	var shown []app.Suggestion
	shown, p.first = scroll(p.offers, max(p.selected-1, 0), rows, p.first)
	textWidth, descWidth := 0, 0
	for _, o := range p.offers {
		textWidth = max(textWidth, runewidth.StringWidth(o.Text))
		descWidth = max(descWidth, runewidth.StringWidth(o.Description))
	}
	free := cols - 1 // the last column stays empty
	textWidth = min(textWidth, free-cellPadding)
	free -= textWidth + cellPadding
	descWidth = max(0, min(descWidth, free-cellPadding))
	free -= descWidth + cellPadding
	indent := strings.Repeat(" ", max(0, min(at-1, free)))
	var out []string
	for i, o := range shown {
		textColor, descColor := offerColor, aboutColor
		switch selected := p.first+i+1 == p.selected; {
		case color && selected:
			textColor, descColor = aboutColor+";1", offerColor
		case selected:
			textColor, descColor = reverse, ""
		case !color:
			textColor, descColor = "", ""
		}
		row := indent + paint(textColor, " "+pad(o.Text, textWidth)+" ")
		if descWidth > 0 {
			row += paint(descColor, " "+pad(o.Description, descWidth)+" ")
		}
		out = append(out, row)
	}
	if hidden := len(p.offers) - rows; hidden > 0 && room > 1 {
		more := fmt.Sprintf("… %d more", hidden)
		out = append(out, indent+" "+runewidth.Truncate(more, cols-cellPadding-len(indent), "…"))
	}
	return out
}
