package suite

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/peer/agent"
	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/expect"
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
		if r, err := l.run(t.Context()); err != nil || !r.OK() || len(r.Gaps) != 1 {
			t.Fatalf("error %v, want a pass with one warning\n%s", err, l.out.String())
		}
		wantOutput(t, l, "alice has its own socket at 127.0.0.1:4001, which the metrics net_… miss")
	})
}

func TestTrafficNeedsARunnerThatCounts(t *testing.T) {
	t.Parallel()
	const (
		server  = "peers alice\nprogram srv $PORT\nready srv ping\n"
		sends   = "metric net_sent_bytes_total > 0"
		refused = `the runner "process" cannot count a peer's traffic; try --runner netns or docker, or write [!process]`
	)
	for src, want := range map[string]string{
		server + "expect alice " + sends:                           refused,
		server + "measure up rate net_sent_bytes_total for 1s":     refused,
		server + "lab chaos kill when " + sends + " for 1s":        refused,
		"invariant at most 0 of all " + sends + "\n" + server:      "cannot count a peer's traffic; use --runner netns",
		server + "[!process] expect alice " + sends:                "",
		"peers alice\nexpect alice " + sends:                       "",
		"peers alice\nprogram node\nexpect alice " + sends:         "",
		server + "expect alice metric requests_total > 0":          "servers and nodes have only net_sent_bytes_total, net_sent_packets_total, ",
		"peers alice\nexpect alice metric net_sent_byte_total > 0": `did you mean "net_sent_bytes_total"?`,
	} {
		_, err := Parse("test.lab", []byte(src), Options{Table: table(), Runners: runners, Runner: "process"})
		if want == "" && err != nil || want != "" && strings.Count(fmt.Sprint(err), want) != 1 {
			t.Errorf("%s\ngot %v, want %q once", src, err, want)
		}
	}
}

func TestMachinesCountOnlyIfNeeded(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]bool{
		"expect alice metric net_sent_bytes_total > 0":                                true,
		"expect alice metric members > 0":                                             false,
		"[sim] expect alice metric net_sent_bytes_total > 0":                          false,
		"program node\nalice call read\nexpect alice metric net_sent_bytes_total > 0": false,
		"program server\nexpect alice metric net_sent_bytes_total > 0":                true,
	} {
		s, err := Parse("test.lab", []byte("peers alice\n"+line), Options{Table: table(), Runners: runners, Runner: "netns"})
		if err != nil || s.NeedsMeter() != want {
			t.Errorf("%s: error %v, want NeedsMeter to be %t", line, err, want)
		}
	}
}

func TestApplicationKeepsItsMetricOfTheSameName(t *testing.T) {
	t.Parallel()
	own := table()
	own.Metrics = append(own.Metrics, app.Metric{Name: "net_sent_bytes_total", Labels: []string{"to"}})
	s, err := Parse("test.lab", []byte("peers alice\nmeasure up rate net_sent_bytes_total{to=alice} for 1s"), Options{Table: own})
	if err != nil {
		t.Fatal(err)
	}
	rate, _ := s.Steps[0].Action.(*Rate)
	if got := rate.Metric.V.Question(); got != "metrics net_sent_bytes_total" || s.NeedsMeter() {
		t.Errorf("got the question %q, want one for the application", got)
	}
	if got, want := len(expect.Metrics(own)), len(own.Metrics)+6; got != want {
		t.Errorf("got %d metrics, want %d", got, want)
	}
}
