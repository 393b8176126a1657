package membership

import (
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"peerlab.example/peerlab/app"
)

// maxAhead is how far the stamp of another member may be ahead of the group's time. Without a
// limit, a peer whose clock is a year ahead would win every conflict. Kerberos uses 5 minutes too.
const maxAhead = 5 * time.Minute

// Clock is a hybrid logical clock (Kulkarni et al. 2014). Its stamps follow the wall clock. When
// the wall clock stands still, goes back or is behind another member, a counter orders the stamps.
// It is safe for concurrent use.
//
// If the wall clock is wrong, stamps stay near the group's time, the median of the members' clocks.
// So early versions, which compare stamps with their own clocks, accept them too. These versions do
// not send their time, and do not count for the median.
type Clock struct {
	start time.Time    // with a monotonic reading; corrections of the wall clock do not change it
	skew  atomic.Int64 // nanoseconds

	others atomic.Value // []int64: how far other members are ahead of steady, in nanoseconds

	mu   sync.Mutex
	last app.Stamp // guarded by mu; the largest stamp given or seen, unless it is too far ahead now
}

// NewClock returns a new clock. A peer keeps its clock when it leaves and joins again.
func NewClock() *Clock { return &Clock{start: time.Now()} }

// steady returns a time in Unix nanoseconds that never jumps.
func (c *Clock) steady() int64 { return c.start.UnixNano() + int64(time.Since(c.start)) }

// groupTime returns the median of the members' clocks. An even number of members has two medians:
// all members accept stamps near the early one, and stamps near the late one may still be right. If
// the last stamp is too far ahead of both, a wrong clock made it, and groupTime resets it. The lock
// is held.
func (c *Clock) groupTime() (early, late int64) {
	steady := c.steady()
	others, _ := c.others.Load().([]int64)
	all := append([]int64{c.Now().UnixNano() - steady}, others...)
	slices.Sort(all)
	early, late = steady+all[(len(all)-1)/2], steady+all[len(all)/2]
	if c.last.Wall > late+int64(maxAhead) {
		c.last = app.Stamp{}
	}
	return early, late
}

// Now returns the time of the wall clock, plus the skew.
func (c *Clock) Now() time.Time { return time.Now().Add(time.Duration(c.skew.Load())) }

// Skew sets how far the wall clock is ahead of the true time. It simulates a wrong clock.
func (c *Clock) Skew(d time.Duration) { c.skew.Store(int64(d)) }

// Stamp returns a stamp for the member. It is larger than all stamps that the clock returned or
// observed before, except those of a wrong clock that was corrected.
func (c *Clock) Stamp(node string) app.Stamp {
	c.mu.Lock()
	defer c.mu.Unlock()
	early, _ := c.groupTime()
	switch now := min(c.Now().UnixNano(), early+int64(maxAhead/2)); {
	case now > c.last.Wall:
		c.last = app.Stamp{Wall: now}
	case c.last.Logical == math.MaxUint32:
		c.last = app.Stamp{Wall: c.last.Wall + 1}
	default:
		c.last.Logical++
	}
	c.last.Node = node
	return c.last
}

// observe makes later stamps larger than this one. It returns false if the stamp is too far ahead.
func (c *Clock) observe(s app.Stamp) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, late := c.groupTime(); s.Wall > late+int64(maxAhead) {
		return false
	}
	if s.Compare(c.last) > 0 {
		c.last = s
	}
	return true
}
