package membership

import (
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/memberlist"
	"google.golang.org/protobuf/proto"

	"peerlab.example/peerlab/app"
	membershipv1 "peerlab.example/peerlab/proto/peerlab/membership/v1"
)

// delegate receives the callbacks of hashicorp/memberlist. It implements its Delegate,
// EventDelegate, AliveDelegate and PingDelegate.
//
// memberlist often holds its locks when it calls these methods. So they never call memberlist and
// never block. They copy what they need, and queue a job for the goroutine that updates the view,
// which is this peer's own table of members. An "announcement" is the metadata that a member
// gossips about itself: its addresses, start time and applications.
type delegate struct{ *Peer }

// NotifyJoin adds a member to the view, delivers broadcasts that arrived before it was known, and
// checks whether another member has the same name.
func (d delegate) NotifyJoin(n *memberlist.Node) {
	d.listed.Add(1) // counts the members that memberlist has
	m := d.queueAnnouncement(n)
	d.queue.put(func() {
		d.deliverParked(m)
		if d.leaves.hasLeft(m.ID) { // the leave message came after NotifyAlive
			d.markLeft(m.ID)
			return
		}
		d.checkName(m)
	})
}

func (d delegate) NotifyUpdate(n *memberlist.Node) { d.queueAnnouncement(n) }

// queueAnnouncement queues an update of the view with a node's announcement, and returns it as a
// member.
func (d delegate) queueAnnouncement(n *memberlist.Node) app.Member {
	m, _ := decodeMeta(n) // NotifyAlive has checked it
	name, meta := n.Name, string(n.Meta)
	d.updateView(func() { d.view.applyAnnouncement(name, m, meta) })
	return m
}

// NotifyLeave is called when a peer has left or is lost.
func (d delegate) NotifyLeave(n *memberlist.Node) {
	d.listed.Add(-1)
	d.transport.guard.forgetDuplicates() // old alive messages about this node may be news again
	name := n.Name
	d.updateView(func() { d.view.applyDrop(name) })
}

// versions are the protocol versions that all members announce. The first three are the lowest, the
// highest and the current version of memberlist's protocol. The last three are the versions of the
// delegates' protocol, and always 0.
var versions = [6]uint8{memberlist.ProtocolVersionMin, memberlist.ProtocolVersionMax, memberlist.ProtocolVersion2Compatible}

// maxMembers is how many live members a group may have. A malicious member can announce any number
// of members. Each costs memory and probes, and all must fit into a full sync (see
// maxStreamMessage).
const maxMembers = 5000

// NotifyAlive rejects invalid announcements, other protocol versions and members that have left.
// If a node with other versions got in, memberlist would reject every full sync that has it.
func (d delegate) NotifyAlive(n *memberlist.Node) error {
	// memberlist holds its node lock here, so this is the safe place to change its configuration.
	d.retune()
	m, err := d.decode(n)
	if v := [6]uint8{n.PMin, n.PMax, n.PCur, n.DMin, n.DMax, n.DCur}; v != versions {
		err = fmt.Errorf("incompatible protocol versions %v; the group uses %v", v, versions)
	}
	if err == nil && d.leaves.hasLeft(m.ID) {
		d.queue.put(func() { d.announcedAfterLeave(m) })
		return errLeft
	}
	if err == nil && d.listed.Load() >= maxMembers && !d.view.entry(n.Name).listed {
		err = fmt.Errorf("member limit reached (%d)", maxMembers)
	}
	if err != nil {
		d.logRejected("a member", err)
	}
	return err
}

// decode is like decodeMeta, but does not check a known announcement again. Each full sync repeats
// the announcements of all members.
func (d delegate) decode(n *memberlist.Node) (app.Member, error) {
	if e := d.view.entry(n.Name); e.listed && e.meta == string(n.Meta) && e.Addr == n.Address() {
		return e.Member, nil
	}
	return decodeMeta(n)
}

// AckPayload returns what this peer adds to each answer to a probe: hashes of its members and of
// its data, so that the prober notices differences, and its time.
func (d delegate) AckPayload() []byte {
	members, _ := d.view.digest()
	data, _ := d.store.digest()
	now := d.cfg.Clock.Now().UnixNano()
	b, _ := proto.Marshal(&membershipv1.Digest{Hash: members, DataHash: &data, Time: &now}) // numbers cannot fail to encode
	return b
}

// NotifyPingComplete handles the answer to one of our probes. payload is the other's AckPayload.
func (d delegate) NotifyPingComplete(n *memberlist.Node, rtt time.Duration, payload []byte) {
	name, addr := n.Name, n.Address()
	d.updateView(func() { d.view.probeAcked(name, rtt) })
	var theirs membershipv1.Digest
	if len(payload) > 0 && proto.Unmarshal(payload, &theirs) == nil {
		if theirs.Time != nil { // early versions send none
			clock := d.cfg.Clock
			theirOffset := theirs.GetTime() - clock.steady()
			allOffsets := d.view.recordClockOffset(name, theirOffset)
			clock.others.Store(allOffsets) // the clock derives the group's time from these
		}
		d.queue.put(func() { d.compareDigests(addr, &theirs) })
	}
}

func (d delegate) NodeMeta(int) []byte {
	b, _ := encodeMeta(d.Self(), d.secret) // SetMeta has checked it
	return b
}

func (d delegate) NotifyMsg(b []byte) {
	if d.queue.full() {
		d.dropped.Add(1)
		return
	}
	b = slices.Clone(b)
	d.queue.put(func() { d.receivedBroadcast(b) })
}

func (d delegate) GetBroadcasts(overhead, limit int) [][]byte { return d.outbox.take(overhead, limit) }

// LocalState returns this peer's part of a full sync. A periodic one has fewer leave messages.
func (d delegate) LocalState(join bool) []byte {
	if join {
		return d.encodeSyncState(leavesAtJoin)
	}
	return d.encodeSyncState(leavesInSync)
}

// MergeRemoteState may block, because memberlist holds no lock meanwhile.
func (d delegate) MergeRemoteState(b []byte, _ bool) { d.receivedState(b) }
