package membership

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-metrics"
	lru "github.com/hashicorp/golang-lru"
	"github.com/hashicorp/memberlist"
	"github.com/rs/zerolog"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/network"
)

// Peer is the local member of a group. It wraps hashicorp/memberlist (SWIM), and keeps its own
// table of members, the view. memberlist's callbacks only queue jobs. One goroutine, run, does them
// in order, and so owns the view.
//
// The methods of Peer are safe for concurrent use. After Leave or Close, make a new Peer to join
// again.
type Peer struct {
	cfg       Config
	log       zerolog.Logger
	tuning    atomic.Pointer[Tuning]
	transport *transport
	queue     *jobQueue

	addr   string
	id     string // a UUID, new for each Peer
	secret []byte // the ID is its hash; revealed on leaving, to prove who leaves
	view   *view
	store  *dataStore // the replicated key-value data

	leaves leaveCache // the leave messages of members that shut down gracefully

	// These fields are for broadcasts.
	outbox         *outbox
	seq            atomic.Uint64 // the sequence number of our last broadcast
	seenBroadcasts *lru.Cache    // the fingerprints of the latest broadcasts from others
	// parked has broadcasts whose senders are not known yet. Only run's goroutine uses it.
	parked []parkedBroadcast

	inGroup       atomic.Bool   // from the first Join until Leave; the peer keeps looking for members
	joining       atomic.Bool   // during Join, which itself checks that the name is free
	nameChecks    chan struct{} // has an item for each name that is being checked
	nameTakenOnce sync.Once     // calls OnNameTaken

	// mismatches tracks how long other members have disagreed with our hashes of members and data.
	// Only run's goroutine uses it.
	mismatches digestMismatches
	// These counters are for Stats.
	syncs   atomic.Uint64
	heals   atomic.Uint64
	dropped atomic.Uint64
	refused rejectionLog // messages that no honest member sends

	ctx         context.Context // ends with Close
	stop        context.CancelFunc
	mu          sync.Mutex // held to stop the peer, and to add to wg
	wg          sync.WaitGroup
	lifecycleMu sync.Mutex // held by methods that must not run at the same time, such as Start and Leave

	ml   atomic.Pointer[memberlist.Memberlist] // nil before Start
	left atomic.Bool

	listed         atomic.Int64       // how many nodes memberlist lists, this one included
	memberlistConf *memberlist.Config // set by Start; only retune changes it
}

// Stats are the counters and gauges of a peer.
type Stats struct {
	HealthScore int    // memberlist's: 0 is healthy, and each point slows the node's own probes
	Queued      int    // broadcasts that wait to be sent, or to be sent again
	Dropped     uint64 // broadcasts that were not delivered or passed on, because too many were waiting
	Syncs       uint64 // extra full syncs, after digests differed or many members joined at once
	Heals       uint64 // attempts to reach lost members
	Entries     int    // keys with a value, of all applications
	Tombstones  int    // remembered deletions
	Refused     uint64 // messages that no honest member sends, and entries for which there was no room
	Strangers   uint64 // packets and streams that do not belong to this group
}

// Traffic counts what a peer sends and receives, without the headers of UDP and TCP.
type Traffic struct {
	// Packets and their bytes.
	PacketsSent, PacketsReceived         atomic.Int64
	PacketBytesSent, PacketBytesReceived atomic.Int64
	// Bytes of messages on streams, whoever opened them.
	StreamBytesSent, StreamBytesReceived atomic.Int64
}

// Traffic returns the counters of the peer.
func (n *Peer) Traffic() *Traffic { return &n.transport.traffic }

// None stands in for a Peer while a program is in no group. It has no members and no data, and
// rejects writes and broadcasts with ErrNotRunning. Do not call its other methods.
var None = &Peer{view: &view{}, store: &dataStore{
	clock: NewClock(), send: func(dataKey, app.Entry) error { return ErrNotRunning },
}}

// Listen opens the port for packets and streams. The peer does nothing until Start.
func Listen(ctx context.Context, cfg Config, on network.Network, log zerolog.Logger) (*Peer, error) {
	names := errors.Join(checkText("name", cfg.Name, maxName), checkText("group", cfg.Group, maxGroup))
	if err := errors.Join(cfg.Tuning.Validate(), names); err != nil {
		return nil, fmt.Errorf("membership: %w", err)
	}
	n := &Peer{
		cfg:        cfg,
		log:        log.With().Str("component", "membership").Str("node", cfg.Name).Logger(),
		queue:      newJobQueue(),
		nameChecks: make(chan struct{}, maxNameChecks),
	}
	n.refused.log, n.leaves = n.log, newLeaveCache()
	n.seenBroadcasts, _ = lru.New(maxSeenBroadcasts) // fails only for sizes below 1
	n.tuning.Store(&cfg.Tuning)
	n.outbox = &outbox{members: func() int { return int(n.listed.Load()) }}
	var err error
	if n.transport, err = listen(ctx, on, cfg.BindAddr, n.log, n.Tuning); err != nil {
		return nil, fmt.Errorf("gossip: %w", err)
	}
	bound := netip.MustParseAddrPort(n.transport.pc.LocalAddr().String())
	ip := bound.Addr().Unmap()
	if cfg.Advertise != "" {
		ip = netip.MustParseAddr(cfg.Advertise) // package peer has checked the address
	}
	n.ctx, n.stop = context.WithCancel(context.Background())
	n.identify(netip.AddrPortFrom(ip, bound.Port()).String())
	return n, nil
}

// identify sets the ID, which depends on the addresses, and makes the parts that need it.
func (n *Peer) identify(addr string) {
	n.addr = addr
	n.secret = newSecret(n.cfg.rpcAddr, addr)
	n.id = idOf(n.secret)
	self := app.Member{ID: n.id, Name: n.cfg.Name, Addr: addr, RPCAddr: n.cfg.rpcAddr, JoinedAt: n.cfg.JoinedAt}
	n.view = newView(self, n.Tuning)
	n.store = newStore(n.cfg.Clock, n.id)
	n.store.onChange, n.store.send, n.store.evictions.log = n.queueDataChange, n.sendEntry, n.log
	n.transport.seal = newSealer(n.cfg, n.id)
	n.transport.guard = newGuard(n)
}

// Start runs memberlist on the port that Listen took. The node is alone until Join.
func (n *Peer) Start(context.Context) error { return n.start(memberlist.Create) }

func (n *Peer) start(create func(*memberlist.Config) (*memberlist.Memberlist, error)) error {
	n.lifecycleMu.Lock()
	defer n.lifecycleMu.Unlock()
	if n.Memberlist() != nil {
		return nil
	}
	t := n.Tuning()
	n.outbox.mult = max(t.RetransmitMult, broadcastMult)
	if !n.spawn(n.run) {
		return ErrNotRunning
	}
	n.transport.wg.Go(n.transport.readPackets)
	n.memberlistConf = n.memberlistConfig()
	ml, err := create(n.memberlistConf)
	if err != nil {
		return fmt.Errorf("membership: %w", err)
	}
	n.ml.Store(ml)
	// memberlist serves streams before it lists its own node. A peer that already waits at the port
	// would get a full sync without members, and its Join would fail.
	n.transport.wg.Go(n.transport.accept)
	n.spawn(n.heal)
	n.awaitQueue(n.ctx)
	return nil
}

// memberlistConfig returns memberlist's configuration, with our timings and transport.
func (n *Peer) memberlistConfig() *memberlist.Config {
	t, addr := n.Tuning(), netip.MustParseAddrPort(n.addr)
	c := memberlist.DefaultLANConfig()
	c.Name = nodeName(n.cfg.Name, n.id)
	c.Transport = n.transport
	c.BindAddr, c.AdvertiseAddr = addr.Addr().String(), addr.Addr().String()
	c.BindPort, c.AdvertisePort = int(addr.Port()), int(addr.Port())
	c.ProbeInterval, c.ProbeTimeout, c.IndirectChecks = t.ProbeInterval, t.ProbeTimeout, t.IndirectChecks
	c.SuspicionMult, c.SuspicionMaxTimeoutMult = t.SuspicionMult, t.SuspicionMaxMult
	c.AwarenessMaxMultiplier = t.AwarenessMax
	c.GossipInterval, c.GossipNodes, c.GossipToTheDeadTime = t.GossipInterval, t.GossipNodes, t.GossipToTheDead
	c.RetransmitMult, c.PushPullInterval, c.TCPTimeout = t.RetransmitMult, t.PushPullInterval, t.StreamTimeout
	c.UDPBufferSize = n.transport.seal.maxPacketPayload()
	// The guard reads all packets, and compression would hardly shrink small ones.
	c.EnableCompression = false
	c.DNSConfigPath = ""
	c.Logger = n.transport.logger
	c.MetricLabels = []metrics.Label{{Name: "node", Value: c.Name}, {Name: "group", Value: n.cfg.Group}}
	d := delegate{n}
	c.Delegate, c.Events, c.Ping, c.Alive = d, d, d, d
	return c
}

// idleTick is how often the peer removes expired members.
const idleTick = 5 * time.Second

// run is the goroutine that owns the view. It does all jobs in order, and reports changes.
func (n *Peer) run() {
	tick := time.NewTicker(idleTick)
	defer tick.Stop()
	for {
		select {
		case <-n.queue.ready:
			for _, job := range n.queue.take() {
				job()
			}
		case <-tick.C:
			n.emit(n.view.update(n.view.tick))
			for _, node := range n.view.leftButListed() { // memberlist drops messages when it is busy
				n.unlist(node)
			}
		case <-n.ctx.Done():
			return
		}
	}
}

// updateView queues a change of the view. The goroutine that owns the view makes it, and reports
// the resulting events.
func (n *Peer) updateView(change func()) {
	n.queue.put(func() { n.emit(n.view.update(change)) })
}

func (n *Peer) emit(events []app.MemberEvent) {
	for _, e := range events {
		e.Member.Apps = slices.Clone(e.Member.Apps) // applications may change it
		n.cfg.OnEvent(e)
	}
}

// awaitQueue waits until all earlier jobs are done, or ctx or the peer ends.
func (n *Peer) awaitQueue(ctx context.Context) {
	done := make(chan struct{})
	n.queue.put(func() { close(done) })
	select {
	case <-done:
	case <-ctx.Done():
	case <-n.ctx.Done():
	}
}

// Addr returns host:port of this peer, as others reach it.
func (n *Peer) Addr() string { return n.addr }

// Self returns this peer as it announces itself.
func (n *Peer) Self() app.Member { return n.view.entry(n.view.self).Member }

// Members returns all members that this peer knows, itself included, oldest first. Members that are
// gone stay in the list for a while. All callers share the slice and must not change it.
func (n *Peer) Members() []app.Member { return n.view.members() }

// others returns the other live members. It reads the view, because memberlist's own list can
// change while it is read.
func (n *Peer) others() []app.Member {
	return slices.DeleteFunc(slices.Clone(n.Members()), func(m app.Member) bool { return m.Self || !m.Live() })
}

// Number counts the members that match. It is cheaper than Members, which builds a new list after
// each change. match must not call the peer.
func (n *Peer) Number(match func(app.Member) bool) int { return n.view.count(match) }

// Member returns the member with that ID, if this peer knows it. The member may have left or be
// lost.
func (n *Peer) Member(id string) (app.Member, bool) { return n.view.byID(id) }

// Named returns the member that Members lists with that name. Do not change its Apps.
func (n *Peer) Named(name string) (app.Member, bool) { return n.view.byName(name) }

// Stats returns the current values.
func (n *Peer) Stats() Stats {
	health := 0
	if ml := n.Memberlist(); ml != nil {
		health = ml.GetHealthScore()
	}
	live, deleted := n.store.counts()
	return Stats{
		HealthScore: health, Queued: n.outbox.size(), Dropped: n.dropped.Load(),
		Syncs: n.syncs.Load(), Heals: n.heals.Load(), Entries: live, Tombstones: deleted,
		Refused: n.refused.total.Load(), Strangers: n.transport.strangers.total.Load(),
	}
}

// Memberlist returns memberlist, or nil before Start. Other packages only read from it.
func (n *Peer) Memberlist() *memberlist.Memberlist { return n.ml.Load() }

// active returns memberlist, or ErrNotRunning if the node is not started or has left.
func (n *Peer) active() (*memberlist.Memberlist, error) {
	ml := n.ml.Load()
	if ml == nil || n.left.Load() || n.ctx.Err() != nil {
		return nil, ErrNotRunning
	}
	return ml, nil
}

// spawn runs f in a goroutine that Close waits for. It returns false if the peer is closed.
func (n *Peer) spawn(f func()) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.ctx.Err() != nil {
		return false
	}
	n.wg.Go(f)
	return true
}
