package suite

import "peerlab.example/peerlab/internal/record"

// noteMisfits points out tests of events that could never hold, such as those of a misspelled field.
func (c *Coordinator) noteMisfits() {
	for _, note := range c.suite.mentions.Notes(c.Record().Events) {
		c.opt.Book.Write(record.Change{Gap: &record.Gap{Kind: record.Uncompared, Text: note}})
	}
}
