package fast

import (
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/record"
)

const twoMembers = "peers alice bob\nprofile lan\n"

// TestMessagesSurviveSocketErrors checks the promises of peerlab's own peer.
func TestMessagesSurviveSocketErrors(t *testing.T) {
	t.Parallel()
	run := passes(t, specOfText(t, "x.lab", `peers alice bob carol
		profile lan
		invariant no-duplicates
		invariant per-sender-order
		invariant no-silent-loss within 20s
		all init
		expect all within 10s members alive = 3
		lab latency 50ms
		lab chaos reset,unreachable every 100ms longest 300ms for 5s &
		repeat 100
		  all msg hello
		  lab sleep 50ms
		end
		wait
		lab sleep 20s
		expect all members alive = 3
		expect all event fault kind=reset
		expect all event fault kind=unreachable`, nil))
	for _, e := range run.Events {
		if e.GetDropped() != nil {
			t.Fatalf("a message was dropped: %v", e)
		}
	}
}

func TestUnreachableMemberIsLost(t *testing.T) {
	t.Parallel()
	passes(t, specOfText(t, "x.lab", twoMembers+`all init
		expect all within 10s members alive = 2
		lab unreachable alice | *
		expect all within 1m members lost = 1
		lab heal
		expect all within 2m members alive = 2`, nil))
}

// TestResetNeedsAConnection checks each way to write a reset, with and without a connection.
func TestResetNeedsAConnection(t *testing.T) {
	t.Parallel()
	const talk = "all init\nexpect all within 10s members alive = 2\nalice msg hi\nexpect bob within 1s event message\n"
	for _, line := range []string{
		"lab reset alice <-> bob", "lab chaos reset for 5s", "faults for 1s\nlab reset bob | * at 10ms\nend",
	} {
		run := passes(t, specOfText(t, "x.lab", twoMembers+talk+line+"\n"+"alice msg again\nexpect bob within 1s event message text=again", nil))
		got := run.Until(run.Duration).Episodes()
		once := len(got) == 1 || len(got) > 1 && strings.Contains(line, "chaos") // it may meet further connections
		if !once || !strings.HasPrefix(got[0].String(), "reset alice <-> bob, at ") {
			t.Errorf("%s: got the faults %v, want one reset", line, got)
		}
		failures := simulated(t, specOfText(t, "x.lab", twoMembers+line, nil)).Failures()
		if len(failures) != 1 || failures[0].Result != record.Inconclusive {
			t.Errorf("%s: got the failures %+v, want that it has reached nothing", line, failures)
		}
	}
}
