package peer

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/network"
)

// TestFirstMessageAgainstOneWayPartition sends the first message when its answer cannot arrive.
func TestFirstMessageAgainstOneWayPartition(t *testing.T) {
	inLab(t, func(l *testLab) {
		var a, b mail
		alice, bob := l.joined("alice", mailing(&a)), l.joined("bob", mailing(&b))
		alice.member(bob)
		to := bob.member(alice)
		do("fault partition alice -> bob", bob, alice)
		if err := b.peer.Post(to, []byte("hello"), func(error) {}); err != nil {
			t.Fatal(err)
		}
		<-time.After(time.Second)
		if got := a.said(); !slices.Equal(got, []string{"bob says hello"}) {
			t.Errorf("alice received %q", got)
		}
	})
}

func TestCautions(t *testing.T) {
	inLab(t, func(l *testLab) {
		alice, bob, carol := l.joined("alice"), l.joined("bob"), l.joined("carol")
		for _, p := range []*testPeer{alice, bob, carol} {
			p.sees("alice", "bob", "carol")
		}
		for text, want := range map[string]string{
			"partition alice | bob":            "carol may still pass on news between alice and bob",
			"partition alice | bob carol":      "",
			"partition alice | bob on rpc":     "",
			"partition":                        "",
			"latency 1s alice | bob bootstrap": "",
			"latency 1s alice | bbo":           `no member is called "bbo"; did you mean "bob"?`,
		} {
			rule, err := network.ParseFault(text)
			if err != nil {
				t.Fatal(err)
			}
			got := ""
			alice.warnAboutFault(rule, func(format string, args ...any) { got += fmt.Sprintf(format, args...) })
			if !strings.Contains(got, want) || (want == "") != (got == "") {
				t.Errorf("%s: got %q, want %q", text, got, want)
			}
		}
	})
}
