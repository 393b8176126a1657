package host

import (
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/machine"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

// tracing returns a lab of alice and bob without programs, whose run began after one second.
func tracing(t *testing.T) (*simulatedLab, *machine.World, *record.Book) {
	t.Helper()
	book := record.New(record.Run{})
	receiver := sim.NewReceiver(spec().Seed, book)
	l, w := &simulatedLab{peers: []string{"alice", "bob"}, record: receiver}, machine.NewWorld(t.Context(), 1)
	w.Run(time.Second)
	l.beginTrace(w, `{"Members": true}`)
	return l, w, book
}

func TestTraceCountsRepeats(t *testing.T) {
	t.Parallel()
	l, w, book := tracing(t)
	drop := func(to string) {
		from := netip.MustParseAddrPort("10.0.0.1:50000")
		l.traceDelivery(w, machine.Delivery{What: machine.Dropped, Packet: true, From: from, To: netip.MustParseAddrPort(to), Fault: "loss"})
	}
	for range 10 {
		for _, to := range []string{"10.0.0.2:53", "10.0.0.2:50001", "10.0.0.2:7946", sim.CoordinatorIP + ":7701", "[::1]:53"} {
			drop(to)
		}
	}
	w.Run(4 * time.Second)
	drop("10.0.0.2:53")
	l.endTrace(w)
	drop("10.0.0.2:53")
	var got []string
	for _, e := range book.Run().Events {
		got = append(got, e.String())
	}
	const rest = " fault=loss from=alice port=53 protocol=udp to=bob what=dropped"
	want := []string{
		"0.000s alice: net_trace count=1" + rest, "1.000s alice: net_trace count=9" + rest, "3.000s alice: net_trace count=1" + rest,
	}
	if !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}

func TestTraceKeepsFirstAndLatestLines(t *testing.T) {
	t.Parallel()
	l, w, book := tracing(t)
	bob := &machine.Machine{Config: machine.Config{IP: l.ip("bob")}}
	for i := range 6007 {
		l.traceOutput(w, bob, fmt.Appendln(nil, i), false)
	}
	other := *l
	other.trace = l.trace.clone()
	other.traceOutput(w, bob, []byte("only in the copy\n"), false)
	l.endTrace(w)
	run := book.Run()
	if len(run.Events) != 6000 || run.LeftOut["log lines"] != 7 {
		t.Fatalf("got %d lines, and %v left out; want 6000 and 7", len(run.Events), run.LeftOut)
	}
	for i, want := range map[int]string{4999: "4999", 5000: "5007", 5999: "6006"} {
		if got := run.Events[i].GetLogLine().GetText(); got != want {
			t.Errorf("line %d is %q, want %q", i, got, want)
		}
	}
}

func TestOnlyStandardErrorIsQuotedWithoutALevel(t *testing.T) {
	t.Parallel()
	l, w, _ := tracing(t)
	bob := &machine.Machine{Config: machine.Config{IP: l.ip("bob")}}
	l.traceOutput(w, bob, []byte("read ECONNRESET\n"), true)
	l.traceOutput(w, bob, []byte("stored\n"), false)
	if got := l.trace.peers[1].unleveled; len(got) != 1 || got[0].String() != `0.000s bob: log_line text="read ECONNRESET"` {
		t.Errorf("got %v, want only the line of standard error", got)
	}
}

func TestHandlerPanicGoesToTheCoordinator(t *testing.T) {
	t.Parallel()
	l, w, _ := tracing(t)
	bob := &machine.Machine{Config: machine.Config{IP: l.ip("bob")}}
	l.traceOutput(w, bob, []byte("http: panic serving 10.0.0.1:1: a bug\ncreated by net/http.(*Server).Serve\n"), true)
	if got := l.trace.waiting; len(got) != 1 || got[0].GetNode() != "bob" || !crew.IsHandlerPanic(got[0].Event) {
		t.Errorf("got %v, want the panic of bob", got)
	}
}
