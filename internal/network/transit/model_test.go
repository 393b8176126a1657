package transit

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"peerlab.example/peerlab/internal/testkit/property"
)

const ms = time.Millisecond

// lab runs a model, and notes what arrives.
type lab struct {
	*Model
	now   time.Duration
	paths func(from, to string) Path
	log   []string
}

// load is a packet or a stream in a lab.
type load struct {
	lab      *lab
	from, to string
	number   int

	bytes, copies int
	at            time.Duration // of its latest arrival
	ended         bool
}

func (l *load) Path(back bool) Path {
	from, to := l.from, l.to
	if back {
		from, to = to, from
	}
	p := l.lab.paths(from, to)
	p.From, p.To = from, to
	return p
}

// newLab returns a lab in which all ways are equal, and all hosts have the same queues.
func newLab(seed uint64, p Path) *lab {
	return &lab{Model: New(seed), paths: func(_, _ string) Path { return p }}
}

func (l *lab) change(p Path) {
	l.paths = func(_, _ string) Path { return p }
	l.Review(l.now)
}

// run lets time pass, and returns the loads in the order of their arrivals.
func (l *lab) run(d time.Duration) (arrived []*load) {
	until := l.now + d
	for at, ok := l.Due(); ok && at <= until; at, ok = l.Due() {
		l.now = max(l.now, at)
		if o, ok := l.Next(l.now); ok && (o.What == Arrived || o.What == Ended) {
			of, _ := o.Load.(*load)
			of.bytes, of.copies, of.at, of.ended = of.bytes+o.Bytes, of.copies+1, l.now, o.What == Ended
			arrived, l.log = append(arrived, of), append(l.log, fmt.Sprint(l.now, of.number, o.What, o.Bytes))
		}
	}
	l.now = until
	return arrived
}

func (l *lab) packet(from, to string, number, size int) *load {
	p := &load{lab: l, from: from, to: to, number: number}
	l.Send(l.now, p, size)
	return p
}

// transfer sends bytes on a new stream, and then its end.
func (l *lab) transfer(from, to string, size int) *load {
	t := &load{lab: l, from: from, to: to}
	s := l.Open(t)
	l.Write(s, size)
	l.End(l.now, s)
	return t
}

func queues(kind Kind, bytesPerSecond int64) []Queue {
	return []Queue{{Kind: kind, BytesPerSecond: bytesPerSecond}}
}

func near(t *testing.T, what string, got, want time.Duration, share float64) {
	t.Helper()
	if (got - want).Abs().Seconds() > share*want.Seconds() {
		t.Errorf("%s took %s, want %s", what, got, want)
	}
}

// Eight times 100 kB at 1 Mbit/s take 6.4 s. The headers add 52 bytes to 1448.
func TestTransfersShareALink(t *testing.T) {
	for _, kind := range []Kind{Uplink, Downlink} {
		l := newLab(1, Path{Base: Conditions{Delay: 10 * ms}, Queues: queues(kind, 125_000)})
		var all []*load
		for i := range 8 {
			from, to := "hub", fmt.Sprint(i)
			if kind == Downlink {
				from, to = to, from
			}
			all = append(all, l.transfer(from, to, 100_000))
		}
		l.run(time.Minute)
		for _, one := range all {
			near(t, "a transfer", one.at, 6400*ms*1500/1448, 0.02)
		}
	}
}

func TestSmallPacketsPass(t *testing.T) {
	for _, kind := range []Kind{Uplink, Limit, Downlink} {
		l := newLab(1, Path{Queues: queues(kind, 1e6)})
		l.transfer("a", "b", 10e6)
		for range 100 {
			for range 50 { // more than the link can carry
				l.packet("a", "flooded", 0, 1200)
				l.packet("flooding", "b", 0, 1200)
			}
			sent, beat := l.now, l.packet("a", "b", 0, 100)
			if l.run(20 * ms); beat.copies != 1 || beat.at-sent > 5*ms {
				t.Fatalf("queue %d: a packet arrived %d times, after %s; want once, within 5ms", kind, beat.copies, beat.at-sent)
			}
		}
	}
}

func TestFullQueueLosesPackets(t *testing.T) {
	for rate, want := range map[int64]int{125_000: 1 + 65536/1000, 4e6: 1 + 1e6/1000} {
		l := newLab(1, Path{Queues: queues(Uplink, rate)})
		for i := range 2000 {
			l.packet("a", fmt.Sprint(i%8), i, 1000-udpHeaders)
		}
		if got := len(l.run(time.Minute)); got != want || l.Traffic("a").SentBytes != uint64(1000*want) {
			t.Errorf("at %d B/s, %d packets arrived and %+v were counted, want %d", rate, got, l.Traffic("a"), want)
		}
	}
}

func TestOrderOfPackets(t *testing.T) {
	lan := Conditions{Delay: 300 * time.Microsecond, Jitter: 200 * time.Microsecond}
	overtaken := func(gap time.Duration, faults ...Fault) (count, farthest int) {
		l, newest := newLab(1, Path{Base: lan, Faults: faults}), 0
		var got []*load
		for i := range 1000 {
			l.packet("a", "b", i, 100)
			got = append(got, l.run(gap)...)
		}
		for _, p := range append(got, l.run(time.Minute)...) {
			if newest = max(newest, p.number); p.number < newest {
				count, farthest = count+1, max(farthest, newest-p.number)
			}
		}
		return count, farthest
	}
	if count, _ := overtaken(0); count != 0 {
		t.Errorf("without faults, %d packets were overtaken", count)
	}
	if count, farthest := overtaken(ms, Fault{"f", Conditions{Overtaken: 0.1}}); count < 70 || count > 130 || farthest > 4 {
		t.Errorf("%d packets were overtaken by up to %d others, want about 100 by a few", count, farthest)
	}
	if count, _ := overtaken(ms, Fault{"f", Conditions{Delay: time.Second, Delayed: 0.1}}); count < 70 || count > 130 {
		t.Errorf("a latency for a tenth made %d packets late, want about 100", count)
	}
}

func TestNewLimitAppliesToTheQueue(t *testing.T) {
	narrow := Queue{Kind: Limit, Channels: 1, BytesPerSecond: 1000}
	wide := Queue{Kind: Limit, Channels: 7, BytesPerSecond: 2000}
	for name, c := range map[string]struct {
		next []Queue
		want time.Duration
	}{
		"the same":           {[]Queue{wide}, 5 * time.Second},
		"none":               {nil, time.Second},
		"a smaller one":      {[]Queue{{Kind: Limit, Channels: 7, BytesPerSecond: 500}}, 17 * time.Second},
		"for fewer channels": {[]Queue{narrow}, 9 * time.Second},
		"a second one":       {[]Queue{narrow, wide}, 9500 * ms},
	} {
		l := newLab(1, Path{Queues: []Queue{wide}})
		var last *load
		for i := range 10 {
			last = l.packet("a", "b", i, 1000)
		}
		l.run(time.Second)
		l.change(Path{Queues: c.next})
		l.run(time.Minute)
		near(t, name, last.at, c.want, 0)
	}
}

func TestReviewHost(t *testing.T) {
	l := newLab(1, Path{Faults: []Fault{{"cut", Conditions{Lost: 1}}}})
	out, in := l.transfer("a", "b", 100), l.transfer("c", "a", 100)
	l.transfer("b", "c", 100)
	l.run(time.Second)
	l.paths = func(from, to string) Path {
		if from != "a" && to != "a" {
			t.Errorf("asked for the path from %s to %s", from, to)
		}
		return Path{}
	}
	l.ReviewHost(l.now, "a")
	if l.run(0); !out.ended || !in.ended {
		t.Errorf("the streams have ended: %v and %v, want both", out.ended, in.ended)
	}
}

func TestTraffic(t *testing.T) {
	l := newLab(1, Path{})
	l.packet("a", "b", 0, 1000)
	l.transfer("a", "b", 10*MSS)
	l.run(time.Second)
	// The packet, ten segments and the end; five acknowledgements come back.
	want := Traffic{SentBytes: 1028 + 15000 + 52, SentPackets: 12, ReceivedBytes: 5 * 52, ReceivedPackets: 5}
	if got, other := l.Traffic("a"), l.Traffic("b"); got != want || other.ReceivedBytes != want.SentBytes {
		t.Errorf("got %+v and %+v, want %+v at the sender", got, other, want)
	}
}

func anyPath(r *rapid.T) (p Path) {
	ways := []Conditions{
		{Lost: 1}, {Lost: 0.3}, {Lost: 0.05}, {Twice: 0.3}, {Overtaken: 0.3}, {Delay: time.Second},
		{Delay: 50 * ms, Jitter: 50 * ms}, {Delay: 5 * time.Second, Delayed: 0.1},
	}
	for _, w := range rapid.SliceOfN(rapid.SampledFrom(ways), 0, 2).Draw(r, "faults") {
		p.Faults = append(p.Faults, Fault{fmt.Sprint(w), w})
	}
	for _, q := range []Queue{{Kind: Uplink}, {Kind: Limit, Channels: 1}, {Kind: Limit, Channels: 7}, {Kind: Downlink}} {
		if q.BytesPerSecond = rapid.SampledFrom([]int64{0, 0, 20e3, 50e6}).Draw(r, "bandwidth"); q.BytesPerSecond > 0 {
			p.Queues = append(p.Queues, q)
		}
	}
	p.Base, p.Releases = Conditions{Delay: 2 * ms, Jitter: ms, Lost: 0.01}, rapid.Bool().Draw(r, "releases")
	return p
}

// Whatever happens to the paths, all bytes arrive once the faults are over, and nothing is left in the model.
// A copy goes on in the same way.
func TestEverythingArrives(t *testing.T) {
	property.Check(t, func(r *rapid.T) {
		l, sizes := newLab(rapid.Uint64().Draw(r, "seed"), Path{}), map[*load]int{}
		for range rapid.IntRange(1, 12).Draw(r, "steps") {
			there, back := anyPath(r), anyPath(r)
			l.paths = func(from, _ string) Path { return map[bool]Path{true: there, false: back}[from == "a"] }
			l.Review(l.now)
			size := rapid.IntRange(0, 100_000).Draw(r, "bytes")
			sizes[l.transfer("a", "b", size)] = size
			for i := range rapid.IntRange(0, 80).Draw(r, "packets") {
				l.packet("a", "b", i, size/20)
			}
			l.run(time.Duration(rapid.IntRange(0, 3000).Draw(r, "ms")) * ms)
		}
		twin := clone(l)
		twin.log = slices.Clone(l.log)
		twin.Model = l.Clone(func(of Load) Load {
			c := *of.(*load) //nolint:forcetypeassert // as all loads here
			c.lab = twin
			return &c
		})
		for _, one := range []*lab{l, twin} {
			one.run(time.Second)
			one.change(Path{Base: Conditions{Delay: ms}})
			one.run(10 * time.Minute)
		}
		for of, size := range sizes {
			if of.bytes != size || !of.ended {
				r.Fatalf("%d of %d bytes arrived, and the end: %v", of.bytes, size, of.ended)
			}
		}
		if left := len(l.agenda) + len(l.queues) + len(l.held) + len(l.streams) + len(l.stalled) + l.flying; left > 0 {
			r.Fatalf("%d things are left in the model: %+v", left, l.Model)
		}
		if diff := cmp.Diff(l.log, twin.log); diff != "" {
			r.Fatalf("arrivals (-original +copy):\n%s", diff)
		}
	})
}
