package suite

import (
	"fmt"
	"strings"
	"testing"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/testcoord/expect"
)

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
