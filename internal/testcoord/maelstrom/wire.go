package maelstrom

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/record"
)

// Config configures a Wire.
type Config struct {
	// Nodes are the names of all nodes.
	Nodes []string
	// Seed determines latencies, losses and the choices of the services.
	Seed uint64
	// Links are those between nodes. They never affect clients and services.
	Links network.Links
	// Lenient accepts some messages that Maelstrom rejects, with a warning, if their meaning is
	// clear.
	Lenient bool
	// Note tells the user what a program does wrong. It is called once for each kind of mistake,
	// and may be nil.
	Note func(record.Warning)
	// Blame gets each malformed line in place of Note, if the nodes are the clients of a suite.
	// Otherwise, it is nil. It must not block.
	Blame func(node, line string, mistake error)
	// Carried is called for each message, and may be nil. lost is the fault that drops it at
	// once, or "". It must not block.
	Carried func(m Message, lost string)
	// Dropped is called if a message is lost after Carried, and may be nil. fault is "" if a link had no
	// room for it. It must not block.
	Dropped func(m Message, fault string)
	// Arrived is called when a message arrives for a node, and may be nil. taken is false if the
	// node is down, or reads too slowly. It must not block.
	Arrived func(m Message, taken bool)
}

// Wire carries the messages between nodes, clients and services. It is safe for concurrent use.
type Wire struct {
	Config
	// Now returns the time since the start of the wire. It can be replaced before the first message.
	Now func() time.Duration

	mu       sync.Mutex
	sent     int                  // guarded by mu; the ID of the latest message
	random   *rand.Rand           // guarded by mu
	carrier  *network.Carrier     // guarded by mu
	closed   bool                 // guarded by mu
	nodes    map[string]*Node     // guarded by mu
	clients  map[string]*Client   // guarded by mu
	opened   int                  // guarded by mu; the number of clients so far
	services map[string]service   // guarded by mu
	latency  func() time.Duration // guarded by mu; between nodes and services
	rules    []network.Fault      // guarded by mu
	servers  int                  // guarded by mu; the number of messages among nodes and services
	received receivedCounts       // guarded by mu; the delivered messages
	values   valueHops            // guarded by mu

	topologies  map[string]Body // guarded by mu; the last request "topology" to each node
	initialized map[string]bool // guarded by mu; the nodes for which Init was called

	warnMu sync.Mutex
	warned map[string]bool // guarded by warnMu
}

// New returns a wire without nodes.
func New(c Config) *Wire {
	begin := time.Now()
	w := &Wire{
		Config: c, Now: func() time.Duration { return time.Since(begin) }, nodes: map[string]*Node{}, clients: map[string]*Client{},
		latency: func() time.Duration { return 0 }, warned: map[string]bool{}, values: valueHops{},
		topologies: map[string]Body{}, initialized: map[string]bool{},
	}
	w.carrier = network.NewCarrier(c.Seed, &w.mu)
	w.random = rand.New(rand.NewPCG(c.Seed, 0))
	w.services = newServices(w.random)
	return w
}

// SetSeed restarts all random choices with another seed.
func (w *Wire) SetSeed(seed uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.carrier.SetSeed(seed)
	*w.random = *rand.New(rand.NewPCG(seed, 0)) // in place, because the services share it
}

// Close stops the wire. Messages that are under way are lost.
func (w *Wire) Close() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.closed = true
	for _, n := range w.nodes {
		n.close()
	}
}

// Stats returns how many messages nodes and services have sent each other. late is the longest time
// that a message was late because the machine was busy.
func (w *Wire) Stats() (messages int, late time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.servers, w.carrier.Late()
}

// Distributions are the names of the distributions of latencies.
var Distributions = []string{"constant", "uniform", "exponential"}

// SetLatency sets the mean latency between nodes, and its distribution.
func (w *Wire) SetLatency(mean time.Duration, distribution string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.latency = func() time.Duration {
		switch distribution {
		case "uniform":
			return time.Duration(w.random.Float64() * 2 * float64(mean))
		case "exponential":
			return time.Duration(w.random.ExpFloat64() * float64(mean))
		}
		return mean
	}
}

// SetRules replaces all faults between nodes. They never affect clients and services.
func (w *Wire) SetRules(rules []network.Fault) {
	w.mu.Lock()
	defer w.mu.Unlock()
	rules = slices.Clone(rules)
	for i := range rules {
		r := &rules[i]
		r.ID, r.Channels = "", nil // there is only one channel
		r.ID = r.String()          // which is how the carrier names the cause of a loss
	}
	w.carrier.Review(func() { w.rules = rules })
}

// isClient reports whether a name belongs to a client that is or was open.
func (w *Wire) isClient(name string) bool {
	return strings.HasPrefix(name, "c") && !slices.Contains(w.Nodes, name)
}

// send sends a message. The lock is held.
func (w *Wire) send(m Message) {
	w.sent++
	m.ID = w.sent
	f := &inFlightMessage{wire: w, Message: m}
	if w.isClient(m.Src) || w.isClient(m.Dest) {
		f.arrive()
		return
	}
	w.servers++
	f.latency, f.betweenNodes = w.latency(), w.services[m.Src] == nil && w.services[m.Dest] == nil
	w.carrier.Send(f, len(m.Body))
	f.announce("")
}

// deliver hands a message to its receiver. The lock is held.
func (w *Wire) deliver(m Message) {
	w.countReceived(m)
	switch {
	case slices.Contains(w.Nodes, m.Dest) || w.nodes[m.Dest] != nil:
		taken := w.nodes[m.Dest] != nil && w.nodes[m.Dest].put(m)
		if w.Arrived != nil {
			w.Arrived(m, taken)
		}
	case w.services[m.Dest] != nil:
		var request map[string]json.RawMessage
		_ = json.Unmarshal(m.Body, &request) // parseMessage has checked it
		w.checkCreate(m, request)
		answer := w.services[m.Dest](m.Src, request)
		answer["in_reply_to"] = request["msg_id"]
		w.send(Message{Src: m.Dest, Dest: m.Src, Body: json.RawMessage(JSON(answer))})
	case w.clients[m.Dest] != nil:
		w.clients[m.Dest].put(m)
	case !w.isClient(m.Dest): // a client may have closed
		w.WarnOnce("%s sent a message to %q, which does not exist", m.Src, m.Dest)
	}
}
