package interp

// enableLogEvents makes the peers' log lines and network traces (the events log_line and net_trace)
// visible to expectations, if a line of the suite mentions them. In other runs they stay hidden, so
// that they cannot change a verdict. A log line can also name an event of its own. The crew stores
// those events, and is told here which kinds the suite needs.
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
