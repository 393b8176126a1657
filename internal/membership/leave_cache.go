package membership

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/go-msgpack/v2/codec"
	lru "github.com/hashicorp/golang-lru"
	"github.com/hashicorp/memberlist"
	"google.golang.org/protobuf/proto"

	"peerlab.example/peerlab/app"
	membershipv1 "peerlab.example/peerlab/proto/peerlab/membership/v1"
)

// When a member shuts down gracefully, it gossips a leave message. The message contains the secret
// from which its ID was hashed, so nobody else can forge it. Full syncs, in which two members
// exchange their whole state, carry such messages too. The "view" is a peer's own table of members.
//
// A graceful leave is final, but a stale alive message can arrive at any later time: from gossip,
// or from a member that was frozen or partitioned. So a peer keeps leave messages in a cache that
// is separate from its view, even those of members that it never knew, and rejects these members.
// It also tells memberlist, which would otherwise probe them, gossip to them, and pass them on to
// newcomers.

const (
	// maxLeaveMessages is how many leave messages a peer remembers. They take about 4 MB.
	maxLeaveMessages = 16 << 10
	// leavesAtJoin is how many leave messages a full sync carries if it is not a periodic one, but
	// serves to join, to reach a lost member, or to repair a difference.
	leavesAtJoin = 1024
	// leavesInSync is how many leave messages a periodic full sync carries.
	leavesInSync = 64
	// maxSecret exceeds any honest secret, which has random bytes and the gRPC and gossip
	// addresses.
	maxSecret = 384
)

// errLeft is returned for the announcement of a member that has left.
var errLeft = errors.New("the member has left")

// leaveCache holds the latest leave messages, by the ID of their member. It is safe for concurrent
// use.
type leaveCache struct{ byID *lru.Cache }

func newLeaveCache() leaveCache {
	byID, _ := lru.New(maxLeaveMessages) // fails only for sizes below 1
	return leaveCache{byID}
}

// add remembers a leave message, and reports whether it is new. It fails if the secret does not
// prove the ID.
func (cache leaveCache) add(l *membershipv1.Leave) (bool, error) {
	id, secret := l.GetId(), l.GetSecret()
	if known, ok := cache.byID.Peek(id); ok && bytes.Equal(known.([]byte), secret) {
		return false, nil
	}
	if len(secret) > maxSecret || idOf(secret) != id {
		return false, fmt.Errorf("leave message was not sent by member %.64q", id)
	}
	known, _ := cache.byID.ContainsOrAdd(id, secret)
	return !known, nil
}

// hasLeft reports whether the member has left. If so, its leave message becomes the latest, so that
// the next full syncs carry it to the members that still gossip about this member.
func (cache leaveCache) hasLeft(id string) bool {
	_, ok := cache.byID.Get(id)
	return ok
}

// latest returns at most limit leave messages. The latest comes first, because early versions read
// only the first 64.
func (cache leaveCache) latest(limit int) (out []*membershipv1.Leave) {
	ids := cache.byID.Keys()
	for _, id := range slices.Backward(ids[max(0, len(ids)-limit):]) {
		if secret, ok := cache.byID.Peek(id); ok {
			out = append(out, &membershipv1.Leave{Id: id.(string), Secret: secret.([]byte)})
		}
	}
	return out
}

// receivedLeave handles a leave message from gossip, and reports whether it is valid.
func (n *Peer) receivedLeave(l *membershipv1.Leave) bool {
	isNew, err := n.leaves.add(l)
	if err != nil {
		n.logRejected("a leave message", err)
	}
	if isNew {
		n.whenKnown(l.GetId(), func(m app.Member) { n.markLeft(m.ID) })
	}
	return err == nil
}

// receivedSyncLeaves handles the leave messages in a full sync, before memberlist sees its members.
// It gossips those that change the view, because the other members on this side of a partition lack
// them too.
func (n *Peer) receivedSyncLeaves(state []byte) {
	var all membershipv1.Sync
	if proto.Unmarshal(state, &all) != nil {
		return // receivedState reports it
	}
	list := all.GetGoodbyes() // the protocol's name for leave messages
	for _, l := range slices.Backward(list[:min(leavesAtJoin, len(list))]) {
		isNew, err := n.leaves.add(l)
		if err != nil {
			n.logRejected("a leave message", err)
		}
		if !isNew {
			continue
		}
		n.queue.put(func() {
			// Leave half of the outbox for other gossip.
			if n.markLeft(l.GetId()) && n.outbox.size() < maxQueuedBroadcasts/2 {
				// If send fails, the next full sync still carries the leave message.
				_ = n.send(&membershipv1.Gossip{What: &membershipv1.Gossip_Leave{Leave: l}})
			}
		})
	}
}

// markLeft applies a cached leave message to the view and to memberlist, and reports whether the
// list of members changed. Only the goroutine that owns the view calls it.
func (n *Peer) markLeft(id string) bool {
	m, ok := n.view.byID(id)
	if !ok || m.Self {
		return false
	}
	events := n.view.update(func() { n.view.markLeft(id) })
	n.emit(events)
	n.unlist(nodeName(m.Name, id))
	return len(events) > 0
}

// unlist makes memberlist drop a member that has left. memberlist has no method for that. So unlist
// feeds it a packet with the message that the member's own memberlist sends when it leaves: a dead
// message about itself.
func (n *Peer) unlist(node string) {
	e := n.view.entry(node)
	if !e.listed {
		return
	}
	// The view may lack the member's last incarnation. Honest ones are small counters, and
	// guard.checkIncarnation caps them at the Unix time. So a recent Unix time is higher than any
	// honest one, and still passes that check at other members.
	high := uint32(time.Now().Add(-2 * maxAhead).Unix()) //nolint:gosec // fits until 2106
	var body []byte
	dead := rumour{Node: node, From: node, Incarnation: max(high, e.aliveIncarnation, e.suspectIncarnation)}
	_ = codec.NewEncoderBytes(&body, &msgpack).Encode(&dead) // it cannot fail
	t := n.transport
	select {
	case t.packet <- &memberlist.Packet{Buf: append([]byte{msgDead}, body...), From: t.pc.LocalAddr(), Timestamp: time.Now()}:
	case <-t.ctx.Done():
	case <-n.ctx.Done():
	}
}

// announcedAfterLeave handles a member whose alive message arrives only after its leave message.
// Its broadcasts, or the leave message itself, may be "parked", waiting until the member is known.
// If so, the peer reports that the member joined and left, and delivers them.
func (n *Peer) announcedAfterLeave(m app.Member) {
	if !slices.ContainsFunc(n.parked, func(p parkedBroadcast) bool { return p.id == m.ID }) {
		return
	}
	node := nodeName(m.Name, m.ID)
	n.emit(n.view.update(func() {
		const noMetadata = ""
		n.view.applyAnnouncement(node, m, noMetadata)
		n.view.markLeft(m.ID)
		n.view.applyDrop(node)
	}))
	m.State = app.Left
	n.deliverParked(m)
}
