package transit

import (
	"fmt"
	"testing"
	"time"
)

// The times of Linux are from integration/calibration/README.md. They include the round trip of the opening.
func TestTimesOfLinux(t *testing.T) {
	for _, c := range []struct {
		loss        float64
		mbit        int64
		latency     time.Duration
		count, size int
		linux       time.Duration
	}{
		{0, 1, 100 * ms, 1, 100_000, 1200 * ms},
		{0, 1, 20 * ms, 8, 100_000, 6700 * ms},
		{0, 50, 20 * ms, 1, 100_000, 150 * ms},
		{0, 50, 100 * ms, 1, 100_000, 710 * ms},
		{0, 50, 100 * ms, 1, 10e6, 3200 * ms},
		{0.01, 50, ms, 1, 10e6, 2300 * ms},
		{0.01, 50, 100 * ms, 1, 10e6, 107 * time.Second},
		{0.1, 1, ms, 1, 10e6, 131 * time.Second},
		{0.1, 50, 100 * ms, 1, 10e6, 526 * time.Second},
	} {
		l := newLab(1, Path{Base: Conditions{Delay: c.latency, Lost: c.loss}, Queues: queues(Uplink, c.mbit*125_000)})
		for range c.count {
			l.transfer("a", "b", c.size)
		}
		arrived := l.run(time.Hour)
		tolerance := 0.05
		if c.loss > 0 {
			tolerance = 0.5
		}
		near(t, fmt.Sprintf("%+v", c), 2*c.latency+arrived[len(arrived)-1].at, c.linux, tolerance)
	}
}

// At a loss of 10 % without latency, Linux carries about 250 of 20,000 kB/s, because it mostly waits
// for timeouts.
func TestSmallWindowsStallUnderLoss(t *testing.T) {
	p := Path{Base: Conditions{Delay: ms / 4, Lost: 0.1}, Queues: queues(Limit, 20e6)}
	if got := rate(1, p, time.Minute); got < 125e3 || got > 500e3 {
		t.Errorf("the rate is %.0f B/s, want 250,000 within a factor of two", got)
	}
}

func TestEachSecondSegmentIsAnswered(t *testing.T) {
	const segments = 1000
	l := newLab(1, Path{Base: Conditions{Delay: ms}, Queues: queues(Uplink, 125_000)})
	l.transfer("a", "b", segments*MSS)
	l.run(time.Minute)
	if got, want := l.Traffic("b").SentPackets, uint64(quickAcks+(segments-quickAcks)/2); got != want {
		t.Errorf("the receiver has sent %d packets, want %d", got, want)
	}
}
