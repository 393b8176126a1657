package transit

import (
	"math"
	"testing"
	"time"
)

// The flights have 10, 20, 40… segments (RFC 6928).
func TestSlowStart(t *testing.T) {
	for size, flights := range map[int]time.Duration{100: 1, 10*MSS - 1: 1, 11 * MSS: 2, 100_000: 3, 1e6: 7} {
		l := newLab(1, Path{Base: Conditions{Delay: 100 * ms}})
		got := l.transfer("a", "b", size)
		l.run(time.Minute)
		near(t, "a transfer", got.at, (2*flights-1)*100*ms, 0)
	}
}

func TestIdleStreamStartsSlowlyAgain(t *testing.T) {
	for pause, want := range map[time.Duration]time.Duration{300 * ms: 100 * ms, time.Minute: 500 * ms} {
		l := newLab(1, Path{Base: Conditions{Delay: 100 * ms}})
		got := &load{lab: l, from: "a", to: "b"}
		s := l.Open(got)
		l.Write(s, 1e6)
		l.Flush(l.now, s)
		l.run(1300*ms + pause)
		begin := l.now
		l.Write(s, 100_000)
		l.Flush(l.now, s)
		l.run(time.Minute)
		near(t, "a second transfer", got.at-begin, want, 0)
	}
}

// rate returns the bytes per second of a long transfer, after it has had time to begin.
func rate(seed uint64, p Path, lasts time.Duration) float64 {
	l := newLab(seed, p)
	got := l.transfer("a", "b", 1<<40)
	l.run(3 * time.Second)
	before := got.bytes
	l.run(lasts)
	return float64(got.bytes-before) / lasts.Seconds()
}

func TestWindowFillsTheLink(t *testing.T) {
	for _, delay := range []time.Duration{0, ms, 100 * ms} {
		if got := rate(1, Path{Base: Conditions{Delay: delay}, Queues: queues(Limit, 10e6)}, 2*time.Second); math.Abs(got-10e6) > 0.1e6 {
			t.Errorf("with a latency of %s, a link of 10 MB/s carries %.0f B/s", delay, got)
		}
	}
}

// Mathis and others (1997) derive 1.22 × MSS / (rtt × √loss). CUBIC is built to match that on such ways.
func TestLossLowersTheRate(t *testing.T) {
	for _, loss := range []float64{0.003, 0.01, 0.03} {
		got, want := rate(1, Path{Base: Conditions{Delay: 20 * ms, Lost: loss}}, 2*time.Minute), 1.22*MSS/(0.04*math.Sqrt(loss))
		if got < 0.7*want || got > 1.3*want {
			t.Errorf("with a loss of %v, the rate is %.0f B/s, want about %.0f", loss, got, want)
		}
	}
}

func TestStreamNeedsTheWayBack(t *testing.T) {
	l := newLab(1, Path{})
	l.paths = func(from, _ string) Path {
		return map[string]Path{"b": {Faults: []Fault{{"cut", Conditions{Lost: 1}}}}}[from]
	}
	got := l.transfer("a", "b", 1e6)
	l.run(time.Hour)
	if _, busy := l.Due(); got.bytes != initialWindow*MSS || busy {
		t.Errorf("%d bytes arrived, and a timer runs: %v; want one window, and no timer", got.bytes, busy)
	}
	l.change(Path{})
	if l.run(0); !got.ended {
		t.Errorf("at the end of the cut, %d bytes arrived, want all", got.bytes)
	}
}
