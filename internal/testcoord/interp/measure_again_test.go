package interp

import (
	"context"
	"strconv"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/expect"
)

// Read implements crew.Gauged. The role of a fake peer is its number of sockets, and a thousandth of its memory.
func (l *fakeLife) Read(_ context.Context, g crew.Gauge) (uint64, error) {
	role, _ := l.state.get()
	n, err := strconv.ParseUint(role, 10, 64)
	return pick(g == crew.Memory, 1000*n, n), err
}

func TestGaugesAreMetrics(t *testing.T) {
	t.Parallel()
	mustPass(t, `peers alice bob
all become 7
invariant all metric process_goroutines < 8
expect all metric process_open_sockets = 7
expect all agree on metric process_memory_bytes
measure memory of metric process_memory_bytes
expect measure memory max = 7000
`)
}

func TestMeasureAgain(t *testing.T) {
	t.Parallel()
	const (
		before = "peers alice bob\nalice become 100\nbob become 10\nmeasure m of metric process_open_sockets\n"
		twice  = "\nexpect measure m again <= 2x"
	)
	for _, tt := range []struct {
		lines, says string
		kind        record.FailureKind // "" for a pass
	}{
		{"alice become 200\nbob become 20" + twice, "max 200", ""},
		{"bob become 21" + twice, "m has grown: bob has 21 (baseline 10, limit 20)", grown},
		{"all become 300" + twice, "seen    bob has 300 (baseline 10", grown},
		{"bob become 21" + twice + " + 1", "of 2", ""},
		{"bob become 22" + twice + " + 1", "limit 21", grown},
		{"n = 1.5x\nbob become 16\nexpect measure m again <= $n", "limit 15", grown},
		{"bob become 50\nbob become 20 59.9s\nexpect measure m within 1m again <= 2x", "of 2", ""},
		{"bob become 50\nbob become 20 60.1s\nexpect measure m within 1m again <= 2x", "bob has 50", grown},
		{"bob become 20" + twice + "\nbob become 21" + twice, "bob has 21 (baseline 10", grown},
		{"bob become unreadable" + twice, "bob has no value: error: cannot read process statistics", expect.NoAnswer},
		{"lab kill bob" + twice, "peers that were down (1)", ""},
		{"lab sleep 1s\nlab restart bob\nbob become 20" + twice, "a restart may hide earlier leaks on bob", ""},
		{"lab add carol\ncarol become 5" + twice, "peers without an earlier value (1)", ""},
		{"lab restart bob\nbob become 21" + twice, "bob has 21 (baseline 10", grown},
	} {
		l, r, err := runSuite(t, before+tt.lines, testOptions{}, nil)
		if last := r.Steps[len(r.Steps)-1]; err != nil || r.OK() != (tt.kind == "") || last.FailureKind != tt.kind {
			t.Errorf("%s\ngot the error %v and the kind %q, want %q\n%s", tt.lines, err, last.FailureKind, tt.kind, l.out.String())
		}
		wantOutput(t, l, tt.says)
	}
}

func TestMeasureAgainWithoutPeers(t *testing.T) {
	t.Parallel()
	const src = "peers alice\nalice become 1\nmeasure m of metric process_goroutines\nlab kill alice\nexpect measure m again <= 2x"
	if l, r, _ := runSuite(t, src, testOptions{}, nil); r.OK() || !r.Steps[3].OnlyInconclusive {
		t.Errorf("want an inconclusive step\n%s", l.out.String())
	}
}

func TestMeasureAgainWithoutANumber(t *testing.T) {
	t.Parallel()
	const src = "peers alice bob\nall become 1\nmeasure m of answer role\nbob become lots\nexpect measure m again <= 2x"
	l, r, _ := runSuite(t, src, testOptions{}, nil)
	if wantOutput(t, l, `"lots" at bob`); r.OK() {
		t.Errorf("want a failure\n%s", l.out.String())
	}
}

func TestMeasureAgainUsesTheLargestRound(t *testing.T) {
	t.Parallel()
	mustPass(t, `peers alice
alice become 10
repeat 2
  measure m of metric process_goroutines
  alice become 1
end
alice become 20
expect measure m again <= 2x
`)
}

// TestStorm has machines that send 100 bytes a second, and 1000 in a storm from 10 s to 60 s.
func TestStorm(t *testing.T) {
	t.Parallel()
	meter := func(context.Context, string) (network.Traffic, error) {
		age := time.Since(time.Now().Truncate(time.Hour)).Seconds()
		return network.Traffic{SentBytes: uint64(100*age + 900*min(max(age-10, 0), 50))}, nil
	}
	for limit, want := range map[string]string{"30s": "alice has 1000/s (baseline 100/s, limit 200/s)", "2m": "max 100/s"} {
		src := "peers alice\nmeasure up rate net_sent_bytes_total for 10s\nexpect measure up within " + limit + " again <= 2x"
		l, r, _ := runSuite(t, src, withMeter(meter), nil)
		if wantOutput(t, l, want); r.OK() != (limit == "2m") {
			t.Errorf("within %s: passed %t", limit, r.OK())
		}
	}
}
