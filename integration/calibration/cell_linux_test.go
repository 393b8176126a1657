package calibration

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

// A cell is one experiment: a peer sends data to another one, on new connections.
type cell struct {
	size, count int           // the bytes of each transfer, and how many run at once
	latency     time.Duration // in each direction
	mbit        int           // the sender's uplink
	loss        int           // percent, in each direction
}

var (
	sizes     = []int{10_000, 100_000, 10_000_000}
	counts    = []int{1, 8}
	latencies = []time.Duration{time.Millisecond, 20 * time.Millisecond, 100 * time.Millisecond}
	rates     = []int{1, 50}
	losses    = []int{0, 1, 10}
)

// rows returns the cells of the table. The cells of a row have the same network.
func rows() (all [][]cell) {
	for _, loss := range losses {
		for _, mbit := range rates {
			for _, latency := range latencies {
				var row []cell
				for _, count := range counts {
					for _, size := range sizes {
						row = append(row, cell{size, count, latency, mbit, loss})
					}
				}
				all = append(all, row)
			}
		}
	}
	return all
}

// matching returns the cells whose names match.
func matching(names *regexp.Regexp) []cell {
	return slices.DeleteFunc(slices.Concat(rows()...), func(c cell) bool { return !names.MatchString(c.String()) })
}

// String returns a name such as 1%/50Mbit/20ms/8x100kB.
func (c cell) String() string {
	return fmt.Sprintf("%d%%/%dMbit/%v/%dx%s", c.loss, c.mbit, c.latency, c.count, strings.ReplaceAll(c.amount(), " ", ""))
}

func (c cell) amount() string {
	if c.size >= 1e6 {
		return fmt.Sprint(c.size/1e6, " MB")
	}
	return fmt.Sprint(c.size/1e3, " kB")
}

// rounds returns how often to repeat the cell, if the time limit allows.
func (c cell) rounds() int {
	switch {
	case c.loss > 0 && c.size < 1e6:
		return 101
	case c.size < 1e6:
		return 15
	case c.count == 1:
		return 3
	}
	return 1
}

// runsAlone reports whether the cell takes only milliseconds, or fills a fast link. Then other cells
// would disturb it, or it would disturb them.
func (c cell) runsAlone() bool {
	near, large := c.latency == time.Millisecond, c.size > 1e6
	return c.mbit > 1 && (c.loss == 0 && (near || large) || c.loss == 1 && near && large)
}

// result is the answer of testdata/transfer, or several of them together.
type result struct {
	Trip   time.Duration
	Rounds []struct {
		Took  time.Duration
		Bytes int
	}
}

// typical returns the median time of the rounds. Without loss it returns the minimum, since only a busy
// machine makes rounds differ. If the limit has cut a round short, its time is estimated from its bytes.
func (r result) typical(c cell) (took time.Duration, estimated bool) {
	var times []time.Duration
	for _, round := range r.Rounds {
		share := float64(round.Bytes) / float64(c.size*c.count)
		times = append(times, time.Duration(float64(round.Took)/share))
		estimated = estimated || share < 1
	}
	slices.Sort(times)
	if c.loss == 0 {
		return times[0], estimated
	}
	return times[len(times)/2], estimated
}
