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

// Clock is a hybrid logical clock (Kulkarni et al. 2014). Its stamps order the writes to the
// group's replicated data. They follow the wall clock. When the wall clock stands still, goes back
// or is behind that of another member, a counter orders the stamps. It is safe for concurrent use.
//
// Members tell each other their time, and the median is "the group's time". If this peer's wall
// clock is wrong, its stamps still stay near the group's time. So they are also accepted by early
// versions of peerlab, which compare stamps with their own clocks. Those versions do not send their
// time, and do not count for the median.
type Clock struct {
	start time.Time    // with a monotonic reading; corrections of the wall clock do not change it
	skew  atomic.Int64 // nanoseconds

	// others holds a []int64 with the clock of each other member, as its offset from Clock.steady
	// in nanoseconds.
	others atomic.Value

	mu sync.Mutex
	// last is the largest stamp that this clock has issued or observed. It is guarded by mu.
	last app.Stamp
}

// NewClock returns a new clock. A peer keeps its clock when it leaves and joins again.
func NewClock() *Clock { return &Clock{start: time.Now()} }

// steady returns a time in Unix nanoseconds that never jumps.
func (c *Clock) steady() int64 { return c.start.UnixNano() + int64(time.Since(c.start)) }

// groupTime returns the median of the members' clocks, in Unix nanoseconds. An even number of
// members has two medians, early and late. New stamps must not be far ahead of early, so that all
// members accept them. Stamps of others are checked against late, which may be the right time.
//
// If c.last is too far ahead even of late, a wrong clock made it, and groupTime resets it. The
// caller holds the lock.
func (c *Clock) groupTime() (early, late int64) {
	steady := c.steady()
	others, _ := c.others.Load().([]int64)
	ownOffset := c.Now().UnixNano() - steady
	offsets := append([]int64{ownOffset}, others...)
	slices.Sort(offsets)
	lowerMedian, upperMedian := offsets[(len(offsets)-1)/2], offsets[len(offsets)/2]
	early, late = steady+lowerMedian, steady+upperMedian
	if c.last.Wall > late+int64(maxAhead) {
		c.last = app.Stamp{}
	}
	return early, late
}

// Now returns the time of the wall clock, plus the skew.
func (c *Clock) Now() time.Time { return time.Now().Add(time.Duration(c.skew.Load())) }

// Skew sets how far the wall clock is ahead of the true time. It simulates a wrong clock.
func (c *Clock) Skew(d time.Duration) { c.skew.Store(int64(d)) }

// Stamp returns a new stamp for a write by the member with the ID node. It is larger than all
// stamps that the clock returned or observed before, except those of a wrong clock that was
// corrected.
func (c *Clock) Stamp(node string) app.Stamp {
	c.mu.Lock()
	defer c.mu.Unlock()
	early, _ := c.groupTime()
	latestAllowed := early + int64(maxAhead/2)
	now := min(c.Now().UnixNano(), latestAllowed)
	switch {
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
