package interp

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/peer/agent"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

// steadyMeter returns a meter at which each machine sends 1 packet and receives 2 in each second.
func steadyMeter() crew.Meter {
	start := sync.OnceValue(time.Now) // in the time of the run
	return func(context.Context, string) (network.Traffic, error) {
		n := 1000 + uint64(time.Since(start())/time.Second)
		return network.Traffic{SentPackets: n, SentBytes: 100 * n, ReceivedPackets: 2 * n, ReceivedBytes: 300 * n}, nil
	}
}

func withMeter(m crew.Meter) testOptions {
	return testOptions{RunOptions: RunOptions{KeepGoing: true, Options: crew.Options{Meter: m}}}
}

func TestTrafficWorksWhereverMetricsDo(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, `peers alice bob
invariant all metric net_sent_packets_total < 100
expect all metric net_sent_bytes_total = 0
lab sleep 10500ms
expect all metric net_sent_packets_total = 10
expect all metric net_sent_bytes_total = 1000
expect all metric net_received_packets_total = 20
bytes = 3000
expect all metric net_received_bytes_total = $bytes
expect all agree on metric net_sent_packets_total
measure upload rate net_sent_bytes_total for 2s
expect measure upload max = 100
lab restart bob
expect bob metric net_sent_packets_total = 0
expect 1 of all metric net_sent_packets_total >= 12
lab chaos freeze every 500ms when metric net_sent_packets_total > 11 for 3s
`, withMeter(steadyMeter()), nil)
	if err != nil || !r.OK() {
		t.Fatalf("error %v\n%s", err, l.out.String())
	}
}

func TestChecksOfTrafficFail(t *testing.T) {
	t.Parallel()
	broken := func(context.Context, string) (network.Traffic, error) {
		return network.Traffic{}, errors.New("no counters")
	}
	for want, tt := range map[string]struct {
		line  string
		meter crew.Meter
	}{
		"net_sent_bytes_total is 300": {"expect alice metric net_sent_bytes_total < 300", steadyMeter()},
		"net_sent_packets_total is 2": {"invariant all metric net_sent_packets_total < 2", steadyMeter()},
		"no counters":                 {"expect alice metric net_sent_bytes_total = 0", broken},
		"too old to count traffic":    {"expect alice metric net_sent_bytes_total = 0", nil},
	} {
		l, r, err := runSuite(t, "peers alice\nlab sleep 3500ms\n"+tt.line, withMeter(tt.meter), nil)
		if err != nil || r.Failed != 1 || !strings.Contains(l.out.String(), want) {
			t.Errorf("%s: error %v, want a failure with %q\n%s", tt.line, err, want, l.out.String())
		}
	}
}

func TestPeersCountWithoutAMeter(t *testing.T) {
	t.Parallel()
	own := func() (network.Traffic, []string) { return network.Traffic{SentBytes: 42}, []string{"127.0.0.1:4001"} }
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t, "peers alice\nexpect alice always 1s metric net_sent_bytes_total = 42\n", testOptions{})
		l.runner.options = []agent.Option{agent.WithTraffic(own)}
		if r, err := l.run(t.Context()); err != nil || !r.OK() || len(r.Warnings) != 1 {
			t.Fatalf("error %v, want a pass with one warning\n%s", err, l.out.String())
		}
		wantOutput(t, l, "alice opened its own socket at 127.0.0.1:4001, which the net_… metrics do not count")
	})
}
