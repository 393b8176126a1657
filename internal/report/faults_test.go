package report

import (
	"fmt"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// TestKillsLeaveRoomForOtherFaults has a fault at 10,000 peers, of which 5,000 are killed.
func TestKillsLeaveRoomForOtherFaults(t *testing.T) {
	t.Parallel()
	r := &record.Run{Duration: time.Minute}
	loss := &eventv1.Event_Fault{Fault: event.NetworkFault(network.Fault{Kind: network.Loss, Percent: 10}, true)}
	for i := range 10_000 {
		l := record.Life{Peer: fmt.Sprint("p", i), To: r.Duration, State: record.Up}
		if i < 5000 {
			l.To, l.State, l.End = 2*time.Second, "", "kill"
		}
		r.Peers, r.Lives = append(r.Peers, l.Peer), append(r.Lives, l)
		r.Events = append(r.Events, record.Event{At: time.Second, Event: &eventv1.Event{Node: l.Peer, What: loss}})
	}
	if faults, noRoom := faultsOf(r, r.Duration); len(faults) != 5001 || noRoom != 0 || faults[0].Kind != "loss" {
		t.Errorf("the page has %d faults, and no room for %d", len(faults), noRoom)
	}
}
