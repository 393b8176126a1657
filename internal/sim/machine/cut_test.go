package machine

import (
	"net/netip"
	"testing"
	"time"
)

func TestCutMarksOnlyItsConnectionAndItsTree(t *testing.T) {
	for rule, want := range map[string]string{
		"hangup 100%":   "hangup 100%",
		"truncate 100%": "truncate 100%",
		"latency 1ms":   "reset alice <-> bob",
		"fragment 100%": "",
	} {
		l, client := connectUnder(t, 1, rule)
		parent, bystander := l.bare(TCP, netip.AddrPortFrom(alice, 2)).process, l.bare(TCP, netip.AddrPortFrom(alice, 3))
		client.process.first = parent
		bystander.dial(client.remote)
		client.other.write([]byte("hello"))
		l.Run(2 * time.Second)
		if want == "reset alice <-> bob" {
			_ = l.Connections()[alice][0].Reset()
		}
		m := client.machine
		if m.CutBy(1) != want || parent.CutBy() != want {
			t.Errorf("%s: got %q for the connection and %q for the parent, want %q", rule, m.CutBy(1), parent.CutBy(), want)
		}
		if got := m.CutBy(3) + bystander.process.CutBy(); got != "" {
			t.Errorf("%s: got %q for another process, want nothing", rule, got)
		}
	}
}
