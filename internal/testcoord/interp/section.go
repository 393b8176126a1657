package interp

import (
	"peerlab.example/peerlab/internal/record"
)

// beginSection ends the current section, and begins the next. A section is a titled part of a
// suite, under which reports group its steps.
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
