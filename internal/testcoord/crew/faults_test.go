package crew

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/record"
	testcoordv1 "peerlab.example/peerlab/proto/peerlab/testcoord/v1"
)

// TestStrangersAreNoted checks that each socket is noted only once.
func TestStrangersAreNoted(t *testing.T) {
	t.Parallel()
	var got []string
	c := New([]string{"alice", "bob"}, Options{Book: record.New(record.Run{}, func(c record.Change) {
		if c.Noted() != "" {
			got = append(got, c.Noted())
		}
	})})
	sent := Commands{
		{peer: c.peers["alice"], done: &testcoordv1.Done{ResultJson: `{"id":"1","unaffected":["127.0.0.1:7000"]}`}},
		{peer: c.peers["bob"], done: &testcoordv1.Done{ResultJson: `{"id":"1"}`}},
	}
	c.faults.warnOfUnaffectedSockets(c, sent, "faults")
	c.faults.warnOfUnaffectedSockets(c, sent, "faults")
	want := []string{"alice opened its own socket at 127.0.0.1:7000, which faults do not affect; use --runner netns to include it"}
	if !slices.Equal(got, want) {
		t.Errorf("got notes %q, want %q", got, want)
	}
}

// TestFaultMeetsAStop checks that a peer that ends while it takes a fault is no error, unless it ends by itself.
func TestFaultMeetsAStop(t *testing.T) {
	t.Parallel()
	for _, endedBy := range []string{"stop", "kill", ""} {
		synctest.Test(t, func(t *testing.T) {
			c := New([]string{"alice"}, Options{Book: record.New(record.Run{}), StepTimeout: time.Minute})
			c.mu.Lock()
			alice := c.newInstance(c.peers["alice"])
			alice.session = newSession(t.Context())
			c.instanceUp(alice)
			c.mu.Unlock()
			time.AfterFunc(time.Second, func() {
				c.mu.Lock()
				defer c.mu.Unlock()
				alice.expectEnd(endedBy)
				c.instanceEnded(alice)
			})
			rule, err := network.ParseFault("loss 10%")
			if err != nil {
				t.Fatal(err)
			}
			if err := c.Fault(t.Context(), rule); (err != nil) != (endedBy == "") {
				t.Errorf("ended by %q: got the error %v", endedBy, err)
			}
			if err := c.faults.sendTo(t.Context(), c, c.Names()); err != nil {
				t.Errorf("ended by %q: got the error %v for a peer that is down", endedBy, err)
			}
		})
	}
}
