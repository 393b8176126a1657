package interp

// enableLogEvents makes log_line and net_trace events visible to expectations, if a line uses them.
// In other runs they stay hidden, so that they cannot change a verdict. It also tells the crew
// which events to keep from log lines.
func (c *Coordinator) enableLogEvents() {
	c.AskFor(c.suite.Mentions.Asks)
	if !c.suite.Mentions.Extras().LogLines {
		return
	}
	c.revealing.Do(func() {
		c.ExposeLogLines()
		if c.OnReveal != nil {
			c.OnReveal()
		}
	})
}
