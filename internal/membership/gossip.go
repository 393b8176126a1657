package membership

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"peerlab.example/peerlab/app"
	membershipv1 "peerlab.example/peerlab/proto/peerlab/membership/v1"
)

const (
	// maxSeenBroadcasts is how many of the latest broadcasts a peer remembers, to deliver each only
	// once. Copies of a broadcast stop arriving within seconds.
	maxSeenBroadcasts = 1 << 16
	// maxParked is how many broadcasts may wait until their member is known.
	maxParked = 256
)

// Broadcast gossips payload to the application on all other members. Each member receives a
// broadcast at most once. Broadcasts may arrive in any order. The limit is app.MaxBroadcast bytes.
// Once the broadcast is queued, each function in queued is called with its sequence number, which
// OnBroadcast reports at the other members.
func (n *Peer) Broadcast(application string, payload []byte, queued ...func(seq uint64)) error {
	if len(payload) > app.MaxBroadcast {
		return fmt.Errorf("broadcast of %d bytes; the limit is %d: %w", len(payload), app.MaxBroadcast, ErrTooLarge)
	}
	if _, err := n.active(); err != nil {
		return fmt.Errorf("broadcast: %w", err)
	}
	data := &membershipv1.Data{App: application, Payload: payload}
	g := &membershipv1.Gossip{What: &membershipv1.Gossip_Data{Data: data}}
	if err := n.send(g); err != nil {
		return err
	}
	for _, notify := range queued {
		notify(g.GetSeq())
	}
	return nil
}

// send numbers and queues a broadcast of this peer.
func (n *Peer) send(g *membershipv1.Gossip) error {
	b, err := n.encode(g)
	switch most := n.transport.seal.maxBroadcastSize(); {
	case err != nil:
		return fmt.Errorf("broadcast: %w", err)
	case len(b) > most:
		return fmt.Errorf("broadcast of %d bytes with its header; the limit is %d: %w", len(b), most, ErrTooLarge)
	case !n.outbox.put(b, dataKey{}):
		return fmt.Errorf("broadcast: %w", ErrBusy)
	}
	return nil
}

func (n *Peer) encode(g *membershipv1.Gossip) ([]byte, error) {
	g.Origin, g.Seq = n.id, n.seq.Add(1)
	return proto.Marshal(g)
}

// receivedBroadcast handles a broadcast that arrived. It delivers a new broadcast, and passes it
// on, because memberlist does not.
func (n *Peer) receivedBroadcast(b []byte) {
	var g membershipv1.Gossip
	if proto.Unmarshal(b, &g) != nil || g.GetOrigin() == n.id || len(b) > n.transport.seal.maxBroadcastSize() {
		return
	}
	relay := n.outbox.size() < maxQueuedRelays
	// A broadcast is an entry of the replicated data, a leave message, or an application's payload.
	if e := g.GetEntry(); e != nil {
		n.merge(e, relay)
		return
	}
	if repeated, _ := n.seenBroadcasts.ContainsOrAdd(fingerprint(b), nil); repeated {
		return
	}
	leave := g.GetLeave()
	if leave != nil && !n.receivedLeave(leave) {
		return
	}
	if !relay || !n.outbox.put(b, dataKey{}) {
		n.dropped.Add(1)
	}
	if leave != nil {
		return
	}
	n.whenKnown(g.GetOrigin(), func(from app.Member) {
		n.cfg.OnBroadcast(g.GetData().GetApp(), from, g.GetSeq(), g.GetData().GetPayload())
	})
}

// parkedBroadcast is a broadcast from a member that this peer has not heard of yet. It waits until
// the member with this ID is known.
type parkedBroadcast struct {
	id      string
	deliver func(app.Member)
}

// whenKnown delivers a broadcast now, or as soon as the member is known.
func (n *Peer) whenKnown(id string, deliver func(app.Member)) {
	if m, ok := n.view.byID(id); ok {
		deliver(m)
		return
	}
	if len(n.parked) >= maxParked {
		n.parked = slices.Delete(n.parked, 0, 1)
		n.dropped.Add(1)
	}
	n.parked = append(n.parked, parkedBroadcast{id, deliver})
}

func (n *Peer) deliverParked(m app.Member) {
	n.parked = slices.DeleteFunc(n.parked, func(p parkedBroadcast) bool {
		if p.id == m.ID {
			p.deliver(m)
		}
		return p.id == m.ID
	})
}
