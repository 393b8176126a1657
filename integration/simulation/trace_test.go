package simulation

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/testcoord/suite"
)

const sockets = `peers alice bob
all init
expect all members alive = 2
lab restart alice
lab sleep 2s
alice bad print
alice bad dial
lab partition alice | bob
alice bad dial
lab heal
`

// TestTrace checks that the record has output and sockets, whether or not the suite asks for them.
func TestTrace(t *testing.T) {
	t.Parallel()
	const asks = "expect alice event log_line text~some x 1\nexpect bob event log_line text~attached x 1\n" +
		"expect alice event net_trace what=refused port=9 x 1\n"
	for _, src := range []string{sockets, sockets + asks} {
		spec := specOf(1, src)
		spec.Runners[0].Can = append(spec.Runners[0].Can, suite.NetworkFaults...)
		r, err := run(t, spec)
		if err != nil || !r.OK() {
			t.Fatalf("the run failed: error %v, failures %+v", err, r.Failures())
		}
		printed := r.Steps[4]
		var got []string
		for _, e := range r.Events {
			if text := e.GetLogLine().GetText(); strings.HasSuffix(text, "of it") {
				got = append(got, fmt.Sprint(e.GetNode(), e.Life, " ", text))
				if e.At < printed.Start || e.At > printed.Start+printed.Duration+time.Millisecond {
					t.Errorf("got %s, want it during the step %+v", e, printed)
				}
			}
			if n := e.GetNetTrace(); n != nil {
				got = append(got, fmt.Sprintf("%s %s:%d %s", n.GetWhat(), n.GetTo(), n.GetPort(), n.GetFault()))
			}
		}
		want := []string{"alice1 some of it", "alice1 more of it", "refused bob:9 ", "dropped bob:9 partition alice | bob"}
		if got = slices.Compact(got); !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// TestDroppedPackets checks that a sender records the packets that a fault drops, as with --fast.
func TestDroppedPackets(t *testing.T) {
	t.Parallel()
	const src = "peers alice bob\nall init\nexpect all members alive = 2\n" +
		"lab %s\nalice bad packet\nlab heal\nalice bad packet\nlab sleep 1s\n" +
		"expect alice event dropped via=packet x 1\nexpect alice event dropped via=packet to=bob fault=%[1]q\n"
	for _, fault := range []string{"partition alice | bob", "loss 100% alice -> bob", "unreachable alice -> bob"} {
		spec := specOf(1, fmt.Sprintf(src, fault))
		spec.Runners[0].Can = append(spec.Runners[0].Can, suite.NetworkFaults...)
		if r, err := run(t, spec); err != nil || !r.OK() {
			t.Errorf("%s: error %v, failures %+v", fault, err, r.Failures())
		}
	}
}

// TestEventsOfLines checks that the events of log lines reach the coordinator, also beyond the limit for lines.
func TestEventsOfLines(t *testing.T) {
	t.Parallel()
	const src = "peers alice\nalice bad deliver\nexpect alice event deliver id=7 x 6100\n"
	for _, src := range []string{src, src + "expect alice event log_line id=7 x 6100\n"} {
		if r, err := run(t, specOf(1, src)); err != nil || !r.OK() {
			t.Errorf("the run failed: error %v, failures %+v", err, r.Failures())
		}
	}
}
