package machine

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"
)

// greeted returns a world in which bob has been connected to alice for a second.
func greeted(t *testing.T, habits ...string) (*lab, *Process) {
	l := newLab(t, 1)
	server := l.start(alice, "greet", ":7000")
	l.Run(time.Millisecond)
	l.start(bob, append([]string{"hear", "10.0.0.1:7000"}, habits...)...)
	l.Run(time.Second)
	return l, server
}

func TestListenAddrs(t *testing.T) {
	_, server := greeted(t)
	if got := server.Machine.ListenAddrs(); len(got) != 1 || got[0].Port() != 7000 {
		t.Errorf("got %v, want only port 7000", got)
	}
	server.Kill()
	if got := server.Machine.ListenAddrs(); len(got) != 0 {
		t.Errorf("after a kill, got %v", got)
	}
}

func TestEndOfProcessClosesConnections(t *testing.T) {
	for habit, want := range map[string]string{"silent": "<nil>", "writes": "connection reset by peer"} {
		for _, end := range []func(*Process){(*Process).Kill, func(p *Process) { p.Signal(15) }} {
			l, server := greeted(t, habit)
			l.Run(3 * time.Second)
			end(server)
			l.Run(time.Minute)
			l.want(t, `5s bob: "hello 10.0.0.2" `+want)
		}
	}
}

// TestTimeouts cuts a connection after a second. A copy of the world must go on in the same way.
func TestTimeouts(t *testing.T) {
	const cut, timedOut, ended = "partition alice | bob", "connection timed out", "<nil>"
	for _, c := range []struct {
		name, rule, habits string
		lasts              time.Duration
		when, err          string
	}{
		{"keep-alive", cut, "", time.Hour, "2m30s", timedOut},
		{"keep-alive in one direction", "partition alice -> bob", "", time.Hour, "2m30s", timedOut},
		{"data", cut, "writes", time.Hour, "15m26.6s", timedOut},
		{"data with a user timeout", cut, "writes hasty", time.Hour, "22s", timedOut},
		{"keep-alive with a user timeout", cut, "hasty", time.Hour, "30s", timedOut},
		{"a probe finds that the other end is gone", cut, "patient", 10 * time.Minute, "1h0m0s", "connection reset by peer"},
		{"data finds that the other end is gone", cut, "patient writes", 10 * time.Minute, "10m0s", "connection reset by peer"},
		{"a short partition", cut, "", 2 * time.Minute, "24h0m0s", ended},
		{"another channel", "partition on packets", "", time.Hour, "24h0m0s", ended},
	} {
		t.Run(c.name, func(t *testing.T) {
			l, _ := greeted(t, c.habits)
			fault(t, l.World, c.rule)
			l.Run(3 * time.Second)
			fork := l.Fork()
			defer fork.Close()
			for _, w := range []*World{l.World, fork} {
				w.Run(c.lasts)
				fault(t, w)
				w.Run(25 * time.Hour)
				l.want(t, c.when+` bob: "hello 10.0.0.2" `+c.err)
			}
		})
	}
}

func TestIdleConnectionHasNoEvents(t *testing.T) {
	l := newLab(t, 1)
	l.start(alice, "serve")
	l.Run(time.Millisecond)
	l.start(bob, "hear", "10.0.0.1:7000")
	fault(t, l.World, "partition alice | carol", "loss 10%")
	l.Run(time.Minute)
	if i := slices.IndexFunc(l.events, func(e *event) bool { return e.kind != resume }); i >= 0 {
		t.Errorf("got an event of kind %d", l.events[i].kind)
	}
	l.want(t)
}

func TestBroadcastAndMulticast(t *testing.T) {
	l := newLab(t, 1)
	fault(t, l.World, "latency 100ms alice -> bob", "latency 200ms alice -> carol")
	l.start(alice, "gather", "224.0.0.251")
	l.start(bob, "gather", "224.0.0.251")
	l.start(carol, "gather", "239.1.1.1")
	l.start(alice, "shout", "10.255.255.255", "224.0.0.251", "127.255.255.255", "255.255.255.255")
	l.Run(3500 * time.Millisecond)
	fault(t, l.World, "partition alice | bob", "latency 200ms")
	l.Run(time.Minute)
	l.want(t,
		"1s alice: 10.255.255.255 from 10.0.0.1", "1.1s bob: 10.255.255.255 from 10.0.0.1", "1.2s carol: 10.255.255.255 from 10.0.0.1",
		"2s alice: 224.0.0.251 from 10.0.0.1", "2.1s bob: 224.0.0.251 from 10.0.0.1",
		"3s alice: 127.255.255.255 from 127.0.0.1",
		"4s alice: 255.255.255.255 from 10.0.0.1", "4.2s carol: 255.255.255.255 from 10.0.0.1",
	)
}

func TestUnknownName(t *testing.T) {
	l := newLab(t, 1)
	l.start(alice, "lookup")
	l.Run(time.Minute)
	l.want(t, "0s alice: lookup nobody.invalid: no such host, true")
}

func TestProcessesSharePorts(t *testing.T) {
	l := newLab(t, 1)
	for _, args := range []string{"greet 127.0.0.1:7000", "greet :7000", "visit 127.0.0.1 127.0.0.1:7000"} {
		l.start(alice, strings.Fields(args)...)
		l.Run(l.Now() + time.Second)
	}
	l.want(t, "0s alice: failed: address already in use", "0s alice: hello 127.0.0.1")
	l.Processes()[0].Kill()
	l.start(alice, "greet", ":7000")
	l.Run(time.Minute)
	l.want(t)
}

// TestDialAsAnotherMachine lets a process of carol choose the address of another machine.
func TestDialAsAnotherMachine(t *testing.T) {
	for _, c := range []struct {
		controls         bool
		rule, args, want string
	}{
		{true, "partition carol | alice bob", "10.0.0.1 127.0.0.1:7000", "hello 127.0.0.1"},
		{true, "partition carol | alice bob", "10.0.0.2 10.0.0.1:7000", "hello 10.0.0.2"},
		{true, "partition alice | bob", "10.0.0.2 10.0.0.1:7000", "i/o timeout"},
		{true, "latency 1ms", "10.0.0.2 127.0.0.1:7000", "connection refused"},
		{false, "latency 1ms", "10.0.0.2 10.0.0.1:7000", "cannot assign requested address"},
	} {
		l := newLab(t, 1)
		fault(t, l.World, c.rule)
		l.at(bob)
		l.start(alice, "greet", ":7000")
		l.Run(time.Second)
		args := append([]string{"carol", "visit"}, strings.Fields(c.args)...)
		l.at(carol).Start(Engine.Program("guest"), Command{Args: args, Controls: c.controls})
		l.Run(time.Minute)
		if !bytes.HasSuffix(l.out.Bytes(), []byte(c.want+"\n")) {
			t.Errorf("%s with %s: got %q, want %q", c.args, c.rule, &l.out, c.want)
		}
	}
}
