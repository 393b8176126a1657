package crew

import (
	"fmt"
	"time"

	"peerlab.example/peerlab/internal/record"
)

// staleAddressHint explains a failure after the faults, if some peer has not followed the move of
// another. Members are left out, because gossip keeps trying old addresses beside the new ones.
func (c *Crew) staleAddressHint(run *record.Run, moment time.Duration) string {
	c.mu.Lock()
	anyMoved := len(c.vacated) > 0
	c.mu.Unlock()
	if !anyMoved || c.opt.Program.Attaches() {
		return ""
	}
	calm := run.FaultsBefore(c.Now()).LastChange()
	if moment < calm {
		return ""
	}
	for _, name := range c.Names() {
		d := c.diagnose(name)
		c.mu.Lock()
		move := c.vacated[d.StaleAddr]
		c.mu.Unlock()
		// A single dial soon after the faults may come from a cache that has expired since.
		if move == "" || d.StaleAgo > (c.Now()-calm)/2 {
			continue
		}
		hint := fmt.Sprintf("%s still connects to %s, the address before %s", name, d.StaleAddr, move)
		if c.opt.MoveHint != nil && c.opt.MoveHint() != "" {
			hint += "; " + c.opt.MoveHint()
		}
		return hint
	}
	return ""
}
