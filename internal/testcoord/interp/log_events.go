package interp

// enableLogEvents lets expectations see log lines and the fate of sockets, if a line asks for these events. In all
// other runs, they cannot change a verdict. It also tells the crew which events of log lines it must keep.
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
