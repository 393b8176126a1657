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

// A goodbye is final, but news that its member is alive can arrive at any time later: from gossip,
// or from a member that was frozen or cut off. So a peer remembers goodbyes apart from its view,
// also those of members that it never knew, and refuses these members. It also tells memberlist,
// which would otherwise probe them, gossip to them, and pass them on to newcomers.

const (
	// maxLeaveMessages is how many goodbyes a peer remembers. They take about 4 MB.
	maxLeaveMessages = 16 << 10
	// leavesAtJoin is how many goodbyes a full sync carries for a join, a heal or a repair.
	leavesAtJoin = 1024
	// leavesInSync is how many goodbyes a periodic full sync carries.
	leavesInSync = 64
	// maxSecret is longer than the random bytes and both addresses.
	maxSecret = 384
)

// errLeft is why a peer refuses the announcement of a member that has said goodbye.
var errLeft = errors.New("the member has left")

// leaveCache holds the latest leaveCache, by the ID of their member. It is safe for concurrent use.
type leaveCache struct{ byID *lru.Cache }

func newLeaveCache() leaveCache {
	byID, _ := lru.New(maxLeaveMessages) // fails only for sizes below 1
	return leaveCache{byID}
}

// add remembers a goodbye, and reports whether it is new. It fails if the secret does not prove the
// ID.
func (g leaveCache) add(l *membershipv1.Leave) (bool, error) {
	id, secret := l.GetId(), l.GetSecret()
	if known, ok := g.byID.Peek(id); ok && bytes.Equal(known.([]byte), secret) {
		return false, nil
	}
	if len(secret) > maxSecret || idOf(secret) != id {
		return false, fmt.Errorf("leave message was not sent by member %.64q", id)
	}
	known, _ := g.byID.ContainsOrAdd(id, secret)
	return !known, nil
}

// touch reports whether the member has left. If so, its goodbye becomes the latest, and the next
// full syncs carry it to the members that still speak of this member.
func (g leaveCache) touch(id string) bool {
	_, ok := g.byID.Get(id)
	return ok
}

// latest returns at most that many goodbyes. The latest comes first, because early versions read
// only the first 64.
func (g leaveCache) latest(most int) (out []*membershipv1.Leave) {
	ids := g.byID.Keys()
	for _, id := range slices.Backward(ids[max(0, len(ids)-most):]) {
		if secret, ok := g.byID.Peek(id); ok {
			out = append(out, &membershipv1.Leave{Id: id.(string), Secret: secret.([]byte)})
		}
	}
	return out
}

// receivedLeave handles a goodbye from gossip, and reports whether it is valid.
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

// receivedSyncLeaves handles the goodbyes in a full sync, before memberlist sees its members. It
// gossips those that change the view, because others on this side of a split lack them too.
func (n *Peer) receivedSyncLeaves(state []byte) {
	var all membershipv1.Sync
	if proto.Unmarshal(state, &all) != nil {
		return // receivedState reports it
	}
	list := all.GetGoodbyes()
	for _, l := range slices.Backward(list[:min(leavesAtJoin, len(list))]) {
		isNew, err := n.leaves.add(l)
		if err != nil {
			n.logRejected("a leave message", err)
		}
		if !isNew {
			continue
		}
		n.queue.put(func() {
			if n.markLeft(l.GetId()) && n.outbox.size() < maxQueuedBroadcasts/2 {
				// If send fails, the next full sync still carries the goodbye.
				_ = n.send(&membershipv1.Gossip{What: &membershipv1.Gossip_Leave{Leave: l}})
			}
		})
	}
}

// markLeft applies a remembered goodbye to the view and to memberlist, and reports whether the list
// of members changed. Only the goroutine that owns the view calls it.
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

// unlist makes memberlist drop a member that has left. memberlist has no method for that, so it
// gets the message that the member's own memberlist sends.
func (n *Peer) unlist(node string) {
	e := n.view.entry(node)
	if !e.listed {
		return
	}
	// The view may lack the member's last incarnation. This one is higher than any honest one, and
	// still passes guard.check at other members.
	high := uint32(time.Now().Add(-2 * maxAhead).Unix()) //nolint:gosec // fits until 2106
	var body []byte
	dead := rumour{Node: node, From: node, Incarnation: max(high, e.alive, e.suspect)}
	_ = codec.NewEncoderBytes(&body, &msgpack).Encode(&dead) // it cannot fail
	t := n.transport
	select {
	case t.packet <- &memberlist.Packet{Buf: append([]byte{msgDead}, body...), From: t.pc.LocalAddr(), Timestamp: time.Now()}:
	case <-t.ctx.Done():
	case <-n.ctx.Done():
	}
}

// announcedAfterLeave handles the announcement of a member that has left. If its goodbye or broadcasts wait
// for this announcement, the peer reports the member's short life, and delivers them.
func (n *Peer) announcedAfterLeave(m app.Member) {
	if !slices.ContainsFunc(n.parked, func(p parkedBroadcast) bool { return p.id == m.ID }) {
		return
	}
	node := nodeName(m.Name, m.ID)
	n.emit(n.view.update(func() {
		n.view.announced(node, m, "")
		n.view.markLeft(m.ID)
		n.view.dropped(node)
	}))
	m.State = app.Left
	n.deliverParked(m)
}
