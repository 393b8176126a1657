package event_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/proto"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/network"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// TestNetworkFault checks that the fields have the whole rule, and that its text gives the same fields.
func TestNetworkFault(t *testing.T) {
	t.Parallel()
	for _, text := range []string{
		"partition alice bob | *", "latency 1s±10ms alice -> bob on rpc for 3s as slow",
		"loss 12.5% except alice bob", "bandwidth 1KB/s",
	} {
		rule, err := network.ParseFault(text)
		if err != nil {
			t.Fatal(err)
		}
		f := event.NetworkFault(rule, true)
		if d := cmp.Diff(rule, event.RuleOf(f)); d != "" {
			t.Errorf("%s: %s", text, d)
		}
		if got := event.CompleteFault(&eventv1.Fault{Rule: text, Active: true}); !proto.Equal(got, f) {
			t.Errorf("got %v, want %v", got, f)
		}
	}
}

func TestFaultAsText(t *testing.T) {
	t.Parallel()
	for text, sides := range map[string]string{"partition alice bob | carol": "alice,bob|carol", "disk bob full": "bob"} {
		f := event.CompleteFault(&eventv1.Fault{Rule: text, Active: true})
		e := &eventv1.Event{What: &eventv1.Event_Fault{Fault: f}}
		if got := event.Fields(e)["sides"]; got != sides {
			t.Errorf("%s: got the sides %q, want %q", text, got, sides)
		}
		if got, want := event.Line(e), `fault active=true rule="`+text+`"`; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
