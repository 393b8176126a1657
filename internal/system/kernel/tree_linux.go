package kernel

import (
	"errors"
	"math/bits"
	"slices"

	"peerlab.example/peerlab/internal/network/transit"
)

// root is the handle of a tree. Its classes have the next numbers, up to lastClass. In the notation
// of tc, these are 1:0 to 1:ffff.
const root, lastClass uint32 = 1 << 16, 1<<17 - 1

// manyPeers is the number of peers from which trees must use fewer classes. For each new class,
// Linux searches a list of all classes on the machine, so 10,000 take seconds, and 100,000 many
// minutes.
const manyPeers = 26

// maxBuckets is the number of buckets for TCP on a link. Buckets are leaves over which a hash
// spreads the flows, so that they share the link fairly. From manyPeers on, the number halves
// whenever the number of peers doubles. UDP has a quarter as many.
const maxBuckets = 128

// htbTree is an htb qdisc of Linux traffic control, which limits and delays the packets of one
// peer. Each change of the faults makes a new "plan", which marks the classes that it uses; flush
// then sends the differences to the kernel. Packets wait in the leaves, which take turns, and obey
// all rates above them:
//
//	link ─┬─ buckets for TCP and for UDP
//	      ├─ a leaf for each delay
//	      └─ one peer ── two of its channels, if they have a limit ── a leaf for each channel and delay
//
// The three channels are packets, streams and rpc; see flow_linux.go. A level without a limit is
// left out, except that each limited peer has a class. So a channel keeps its leaf when its limits
// change.
type htbTree struct {
	dev     int // the index of its device, or 0 until the qdisc is installed there
	classes []*htbClass
	byKey   map[classKey]*htbClass
	idle    map[uint32][]*htbClass // by parent, the netem leaves that the last plan did not use
	next    uint32                 // the number of IDs that are taken
	buckets uint32                 // for TCP
}

// classKey identifies a class.
type classKey struct {
	parent   uint32
	peer     string
	channels uint8
	traffic  trafficKind // of a leaf
	buckets  uint32
	delay    netemDelay
}

// htbClass is a class of htb. A class for buckets stands for that many, with consecutive IDs.
type htbClass struct {
	classKey
	id         uint32
	want, have classSettings // the settings that the plan needs, and those in the kernel
	exists     bool          // whether the kernel has the class, with the settings have
	used       bool          // by the current plan
}

// classSettings are the properties of a class that can change.
type classSettings struct {
	rate int64 // in bytes per second; 0 means no limit
	room int64 // the bytes that may wait in a leaf; 0 means as many packets as the kernel likes
	cut  bool  // whether a partition stops the packets of a leaf
}

// leafSpec describes the packets for which a tree needs a leaf.
type leafSpec struct {
	peer    string
	traffic trafficKind
	link    transit.Queue // the zero value if there is none
	limits  []transit.Queue
	delay   netemDelay
	cut     bool
	// oneLeaf is set if all kinds of traffic of the peer have the same limit, and wait in one leaf.
	// That saves classes in runs with many peers.
	oneLeaf bool
}

// begin starts a new plan. The classes that it does not use lose their limit, and so release their packets.
func (t *htbTree) begin(peers int) {
	t.buckets = max(4, uint32(maxBuckets)>>bits.Len(uint(peers/manyPeers)))
	t.idle = map[uint32][]*htbClass{}
	for _, c := range t.classes {
		if !c.used && c.delay != (netemDelay{}) {
			t.idle[c.parent] = append(t.idle[c.parent], c)
		}
		c.used, c.want.rate, c.want.cut = false, 0, false
	}
}

// use adds a class to the plan, and returns its ID.
func (t *htbTree) use(at classKey, s classSettings) uint32 {
	c := t.byKey[at]
	if c == nil {
		c = t.add(at)
	}
	s.cut = s.cut || c.want.cut // kinds of traffic may share a leaf
	c.used, c.want = true, s
	return c.id
}

// add adds a class. A class with a delay reuses an idle leaf of the same parent, because random
// faults keep picking new delays, and the number of classes would grow without end.
func (t *htbTree) add(at classKey) (c *htbClass) {
	if t.byKey == nil {
		t.byKey = map[classKey]*htbClass{}
	}
	idle := t.idle[at.parent]
	hasDelay := at.delay != netemDelay{}
	if i := slices.IndexFunc(idle, func(c *htbClass) bool { return !c.used }); i >= 0 && hasDelay {
		c = idle[i]
		delete(t.byKey, c.classKey)
		c.classKey, c.exists = at, false
	} else {
		c = &htbClass{classKey: at, id: root + t.next + 1}
		t.classes = append(t.classes, c)
		t.next += max(at.buckets, 1) // each bucket takes an ID
	}
	t.byKey[at] = c
	return c
}

// leaf adds the classes for some packets to the plan, and returns the filter result that sends them
// to their leaf. That is the zero value if they need not wait.
func (t *htbTree) leaf(spec leafSpec) filterResult {
	at, s := classKey{parent: root, delay: spec.delay}, classSettings{}
	if spec.link.BytesPerSecond > 0 {
		at.parent = t.use(classKey{parent: root}, classSettings{rate: spec.link.BytesPerSecond})
	}
	switch {
	case len(spec.limits) > 0 && spec.oneLeaf:
		at.peer, at.traffic = spec.peer, numTrafficKinds // this value stands for all kinds
		s = classSettings{rate: spec.limits[0].BytesPerSecond, room: spec.limits[0].Room(), cut: spec.cut}
	case len(spec.limits) > 0:
		at.parent, s = t.limit(at.parent, spec)
		at.traffic = spec.traffic
		if spec.delay == (netemDelay{}) && !spec.traffic.tcp() {
			at.traffic = packets // all but TCP share a leaf, as they share a channel
		}
	case spec.delay != netemDelay{}: // only a delay, so the key is complete
	case spec.link.BytesPerSecond == 0:
		return filterResult{}
	// Only the link limits the packets from here on. TCP would fill a queue of any size, and the
	// packets that wait still arrive after a partition or a kill. So its buckets get a limit in
	// bytes, too.
	case spec.traffic.tcp():
		at.buckets, s.room = t.buckets, spec.link.Room()
	default:
		at.buckets, s.room = t.buckets/4, spec.link.Room()
	}
	return filterResult{value: t.use(at, s), buckets: at.buckets, tcp: at.buckets > 0 && spec.traffic.tcp()}
}

// limit adds the classes above a leaf with bandwidth limits. It returns the leaf's parent and
// settings. A class has only one parent, so of several limits that each cover two channels, only
// the smallest applies to the leaf.
func (t *htbTree) limit(parent uint32, spec leafSpec) (uint32, classSettings) {
	var byChannels [4]transit.Queue // the smallest limit that covers 1, 2 or 3 channels, by that number
	for _, q := range spec.limits {
		least := &byChannels[bits.OnesCount8(q.Channels)]
		if least.BytesPerSecond == 0 || q.BytesPerSecond < least.BytesPerSecond {
			*least = q
		}
	}
	parent = t.use(classKey{parent: parent, peer: spec.peer}, classSettings{rate: byChannels[3].BytesPerSecond})
	if two := byChannels[2]; two.BytesPerSecond > 0 {
		parent = t.use(classKey{parent: parent, channels: two.Channels}, classSettings{rate: two.BytesPerSecond})
	}
	s := classSettings{rate: byChannels[1].BytesPerSecond, cut: spec.cut}
	if !spec.traffic.tcp() {
		s.room = spec.limits[0].Room()
	}
	return parent, s
}

// flush sends changed classes to the kernel: those that the plan uses or, if used is false, the
// others. Device.apply says why these are separate steps.
func (t *htbTree) flush(c *conn, used bool) error {
	if root+t.next > lastClass {
		return errors.New("limit reached: 65535 queues per network interface; shape fewer links")
	}
	var changed []*htbClass
	for _, class := range t.classes {
		upToDate := class.exists && class.want == class.have
		if class.used != used || upToDate {
			continue
		}
		if class.exists && class.want.cut && !class.have.cut { // the packets that wait are lost, too
			c.deleteClass(t.dev, class.id)
			class.exists = false
		}
		c.setClass(t.dev, class)
		changed = append(changed, class)
	}
	err := c.flush()
	for _, class := range changed {
		class.have, class.exists = class.want, err == nil
	}
	return err
}
