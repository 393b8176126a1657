package crew

import (
	"strconv"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// Clocks says how the clocks of the machines relate to the coordinator's. Unless they are
// simulated, a lineClock corrects the times of log lines.
type Clocks int

// The kinds of clocks.
const (
	// SimulatedClocks need no correction, because log lines arrive without delay.
	SimulatedClocks Clocks = iota
	// SeparateClocks may differ from the coordinator's.
	SeparateClocks
	// SharedClock is the coordinator's own.
	SharedClock
)

// lineClock estimates when a process wrote its log lines, from their timestamps. A busy coordinator
// reads lines late, which would distort measured durations.
type lineClock struct {
	trusted bool          // whether the clock of the process is known not to lag
	latest  time.Duration // the previous result
}

// written returns the latest time of the run at which a line can have been written, or 0 if the
// line has no usable timestamp. startedAt is the start of the process. readAt and readAtWall are
// when the line was read, as a time of the run and on the coordinator's clock. The result is an
// upper bound, so a coarse timestamp or a clock that runs ahead never moves a line too early.
func (c *lineClock) written(line *eventv1.LogLine, startedAt, readAt time.Duration, readAtWall time.Time) time.Duration {
	stamp, resolution, ok := stampOf(line)
	if !ok {
		return 0
	}
	// A line that seems late may instead come from a clock that lags. So the clock is trusted once
	// a line has arrived on time, and no longer once a timestamp predates the process.
	late := readAtWall.Sub(stamp)
	switch {
	case late.Abs() <= record.Skew:
		c.trusted = true
	case late > readAt-startedAt+resolution: // before the process began
		c.trusted = false
	}
	if !c.trusted {
		return 0
	}
	// The line was written at most one resolution after its timestamp.
	c.latest = max(c.latest, readAt-(max(late, resolution)-resolution))
	return c.latest
}

// stampOf returns the timestamp of a line, and its resolution.
func stampOf(line *eventv1.LogLine) (stamp time.Time, resolution time.Duration, ok bool) {
	fields := event.LineFields(line)
	for _, name := range event.TimeFields {
		if text := fields[name]; text != "" {
			if stamp, resolution, ok = parseStamp(text); ok {
				break
			}
		}
	}
	return stamp, resolution, ok
}

// parseStamp reads a time as in RFC 3339, or a Unix time in seconds, milliseconds, microseconds or nanoseconds.
func parseStamp(text string) (stamp time.Time, resolution time.Duration, ok bool) {
	whole, fraction, _ := strings.Cut(strings.Replace(text, ",", ".", 1), ".")
	places := len(fraction) - len(strings.TrimLeft(fraction, "0123456789"))
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04:05Z0700"} {
		if stamp, err := time.Parse(layout, strings.Replace(text, " ", "T", 1)); err == nil {
			return stamp, lastDigit(places), true
		}
	}
	const secondDigits, nanoDigits = 10, 19 // from 2001 to 2262
	digits := whole + fraction
	// Pad or cut the digits to nanoseconds.
	nanos, err := strconv.ParseInt((digits + "000000000")[:min(len(digits)+9, nanoDigits)], 10, 64)
	// The whole part must have 10, 13, 16 or 19 digits, and the fraction must have only digits.
	if err != nil || len(whole) < secondDigits || len(whole) > nanoDigits || (len(whole)-secondDigits)%3 != 0 || places < len(fraction) {
		return time.Time{}, 0, false
	}
	return time.Unix(0, nanos), lastDigit(len(digits) - secondDigits), true
}

// lastDigit returns the resolution of a time with this many decimal places: 1ms for 3, for example.
func lastDigit(place int) time.Duration {
	resolution := time.Second
	for range min(place, 9) {
		resolution /= 10
	}
	return resolution
}
