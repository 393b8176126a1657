package nat

import (
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"time"
)

func TestLedger(t *testing.T) {
	t.Parallel()
	public, server := netip.MustParseAddrPort("100.64.0.1:4000"), netip.MustParseAddrPort("10.0.0.2:80")
	in := func(tcp bool, why Reason) Packet { return Packet{"alice", "bob", "alice", tcp, public, why} }
	out := Packet{"alice", "alice", "bob", true, server, Ended}
	for name, tt := range map[string]struct {
		packets []Packet // one per second, from 1 s
		want    []string
	}{
		"repeats":                       {[]Packet{in(false, Unasked), in(false, Unasked)}, []string{"unasked 1s-2s"}},
		"the newest last":               {[]Packet{in(false, Private), in(false, Moved)}, []string{"private 1s-1s", "moved 2s-2s"}},
		"a flow that passes again":      {[]Packet{in(false, Ended), in(false, ""), in(false, Ended)}, []string{"ended 3s-3s"}},
		"another protocol":              {[]Packet{in(false, Ended), in(true, "")}, []string{"ended 1s-1s"}},
		"a new connection that is lost": {[]Packet{out, in(true, ""), out}, []string{"ended 3s-3s"}},
	} {
		var l DropLog
		for i, p := range tt.packets {
			l.Add(time.Duration(i+1)*time.Second, p)
		}
		copied := l.Clone()
		copied.Add(time.Hour, in(false, ""))
		var got []string
		for _, b := range l.Blocked() {
			got = append(got, fmt.Sprintf("%s %s-%s", b.Why, b.Since, b.Last))
		}
		if !slices.Equal(got, tt.want) {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}

func TestLedgerIsBounded(t *testing.T) {
	t.Parallel()
	var l DropLog
	for port := range uint16(3 * maxFlows) {
		l.Add(time.Second, Packet{Address: netip.AddrPortFrom(PublicAddrs.Addr(), port), Why: Unasked})
	}
	if n := len(l.Blocked()); n == 0 || n > maxFlows {
		t.Errorf("got %d flows, want 1 to %d", n, maxFlows)
	}
}
