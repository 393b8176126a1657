package suite

import (
	"bytes"
	"slices"
)

// reveal lets expectations see log lines and the fate of sockets, if one of the texts names these
// events. In all other runs, they cannot change a verdict.
func (c *Coordinator) reveal(texts ...[]byte) {
	if !slices.ContainsFunc(texts, func(text []byte) bool {
		return bytes.Contains(text, []byte("log_line")) || bytes.Contains(text, []byte("net_trace"))
	}) {
		return
	}
	c.revealing.Do(func() {
		c.Reveal()
		if c.OnReveal != nil {
			c.OnReveal()
		}
	})
}
