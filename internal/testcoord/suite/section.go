package suite

import (
	"peerlab.example/peerlab/internal/testcoord/words"
)

func init() {
	kinds["section"] = &lineKind{traits: Heading, args: 1, example: `section "the split"`, parse: (*parser).section, table: "lab", rows: []docRow{
		{`section "…"`, "begins a timed group of steps"},
	}}
}

// Section begins a group of steps.
type Section struct{ Title string }

func (p *parser) section(l words.Line) (any, error) {
	if p.anyBlockIs(Concurrent) {
		return nil, words.ErrorAt(l.Col(0), "", "a section cannot begin in a parallel block, where steps run at the same time")
	}
	title := l.After(1).Text()
	p.sections = append(p.sections, title)
	return &Section{Title: title}, nil
}
