package network

import (
	"sync"
	"time"

	"peerlab.example/peerlab/internal/network/transit"
)

// Carrier runs a transit.Model on a clock, which may be virtual. The model only computes when each
// packet or stream segment arrives, given the delays, losses and queues of its path. The carrier
// sets timers, and delivers the data at those times.
//
// Callers must hold the lock that they passed to NewCarrier. The carrier holds that lock while it
// calls a Cargo.
type Carrier struct {
	mu    *sync.Mutex
	model *transit.Model
	// now and after are time.Now and time.AfterFunc, unless Memory.SetClock has replaced them.
	now   func() time.Time
	after func(time.Duration, func())
	begin time.Time // the model counts its time from here
	// pipes has the pipes (directions of connections) of each host. It is nil unless the carrier
	// belongs to a Memory, the in-memory network.
	pipes map[string][]*pipe

	timers []time.Duration // the times at which the pending timers fire, the earliest last
	late   time.Duration   // the longest time by which a delivery was overdue
	// delivering is set while HandleEvent may run, so that a Send from there does not recurse.
	delivering bool
}

// Cargo is a packet, or one direction of a connection, that a Carrier transports.
type Cargo interface {
	transit.Load
	// HandleEvent is called for each event of this cargo, such as an arrival or a loss. It may send
	// more cargo, but must not block.
	HandleEvent(transit.Event)
}

// NewCarrier returns a carrier whose random choices depend on the seed.
func NewCarrier(seed uint64, mu *sync.Mutex) *Carrier {
	after := func(d time.Duration, f func()) { time.AfterFunc(d, f) }
	return &Carrier{mu: mu, model: transit.New(seed), now: time.Now, after: after, begin: time.Now()}
}

// Send sends a packet with size bytes of data. If the path has no delay, the packet arrives before
// Send returns, unless Cargo.HandleEvent has called Send.
func (c *Carrier) Send(cargo Cargo, size int) {
	c.updateModel(func(now time.Duration) { c.model.Send(now, cargo, size) })
}

// Review calls a function that changes paths, and applies the change to the cargo that is in
// flight.
func (c *Carrier) Review(change func()) {
	c.updateModel(func(now time.Duration) {
		change()
		c.model.Review(now)
	})
}

// reviewHost is Review for a change that affects only the paths from and to one host.
func (c *Carrier) reviewHost(host string, change func()) {
	c.updateModel(func(now time.Duration) {
		change()
		c.model.ReviewHost(now, host)
	})
}

// EmptyUplink forgets the packets that wait for the uplink of a host. The host must have no streams.
func (c *Carrier) EmptyUplink(host string) {
	c.updateModel(func(time.Duration) { c.model.EmptyUplink(host) })
}

// SetSeed replaces the seed.
func (c *Carrier) SetSeed(seed uint64) { c.model.SetSeed(seed) }

// Traffic returns what a host has sent and received.
func (c *Carrier) Traffic(host string) Traffic { return c.model.Traffic(host) }

// Late returns the longest time that cargo was late because the machine was busy.
func (c *Carrier) Late() time.Duration { return c.late }

// updateModel changes the model at the current time. It first delivers the events that are overdue.
func (c *Carrier) updateModel(change func(now time.Duration)) {
	now := c.now().Sub(c.begin)
	c.deliverAndSetTimer(now) // a real timer may be late
	change(now)
	c.deliverAndSetTimer(now)
}

// deliverAndSetTimer delivers all events up to now, and sets a timer for the next.
func (c *Carrier) deliverAndSetTimer(now time.Duration) {
	if c.delivering {
		return
	}
	if wait, ok := c.deliverDue(now); ok {
		c.after(wait, c.onTimer)
	}
}

// deliverDue delivers all events up to now. ok is true if no timer fires in time for the next
// event. The caller must then call deliverDue again after wait.
func (c *Carrier) deliverDue(now time.Duration) (wait time.Duration, ok bool) {
	if due, ok := c.model.Due(); ok {
		c.late = max(c.late, now-due)
	}
	c.delivering = true
	for event, ok := c.model.Next(now); ok; event, ok = c.model.Next(now) {
		event.Load.(Cargo).HandleEvent(event) //nolint:forcetypeassert // the model has no other loads
	}
	c.delivering = false
	for c.timerFiresBy(now) {
		c.timers = c.timers[:len(c.timers)-1]
	}
	// A timer is never moved to an earlier time, because Go's runtime then visits all timers. In a
	// simulation, those are the timers of all peers.
	at, ok := c.model.Due()
	if !ok || c.timerFiresBy(at) {
		return 0, false
	}
	c.timers = append(c.timers, at)
	return c.begin.Add(at).Sub(c.now()), true
}

// timerFiresBy reports whether the earliest pending timer fires at t or before.
func (c *Carrier) timerFiresBy(t time.Duration) bool {
	return len(c.timers) > 0 && c.timers[len(c.timers)-1] <= t
}

// onTimer handles a timer. It sleeps through short waits, because each timer starts a new goroutine,
// whose stack has to grow.
func (c *Carrier) onTimer() {
	for {
		c.mu.Lock()
		wait, ok := c.deliverDue(c.now().Sub(c.begin))
		c.mu.Unlock()
		if !ok {
			return
		}
		if wait > time.Millisecond {
			c.after(wait, c.onTimer)
			return
		}
		time.Sleep(wait)
	}
}

// datagram is the Cargo for one packet of a real socket.
type datagram struct {
	transit.Load
	deliver func() // called when the packet arrives
	lostBy  string // the ID of the fault that dropped the packet
}

func (d *datagram) HandleEvent(event transit.Event) {
	if event.What == transit.Arrived {
		d.deliver()
	} else {
		d.lostBy = event.Fault
	}
}

// sendPacket takes the lock, and sends a packet. It returns the ID of the fault that drops it at once, or "".
func (c *Carrier) sendPacket(route transit.Load, size int, deliver func()) (lostBy string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	d := &datagram{Load: route, deliver: deliver}
	c.Send(d, size)
	return d.lostBy
}
