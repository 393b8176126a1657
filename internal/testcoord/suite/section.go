package suite

import (
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/words"
)

func init() {
	kinds["section"] = &kind{traits: heading, args: 1, example: `section "the split"`, parse: (*parser).section, table: "lab", rows: []row{
		{`section "…"`, "begins a group of steps, and measures its time"},
	}}
}

// Section begins a group of steps.
type Section struct{ Title string }

func (p *parser) section(l words.Line) (any, error) {
	if p.around(concurrent) {
		return nil, words.Wrong(l.Col(0), "", "a section cannot begin in a parallel block, where steps run at the same time")
	}
	title := l.After(1).Text()
	p.sections = append(p.sections, title)
	return &Section{Title: title}, nil
}

// beginSection ends the current section, and begins the next.
func (c *Coordinator) beginSection(title string) {
	c.endSection()
	s := &record.Section{Title: title, Start: c.Now()}
	c.section.Store(s)
	c.opt.Book.Write(record.Change{Section: s})
}

func (c *Coordinator) endSection() {
	if s := c.section.Swap(nil); s != nil {
		end := *s
		end.Duration = c.Now() - s.Start
		c.opt.Book.Write(record.Change{SectionEnd: &end})
	}
}
