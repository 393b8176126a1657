package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"sync"
	"time"

	"peerlab.example/peerlab/app"
)

// protocol is a program with messages of type M. Its methods and commands run one at a time.
type protocol[M any] interface {
	// begin is called at each start, also after a crash.
	begin()
	// tick is called regularly.
	tick()
	// receive is called for each message. Messages may be lost, late, repeated or out of order.
	receive(from string, m M)
}

// node has what all programs share: packets, a timer, files, and the choice of the twin.
type node[M any] struct {
	name     string
	interval time.Duration // between ticks
	protocol protocol[M]

	// turn is the lock for the fields below and for the protocol. It is a channel, because a
	// sync.Mutex that is held while time passes would stop the clock of --fast --no-build.
	turn     chan struct{}
	peer     app.Peer // nil unless the application has started
	self     string
	dir      string
	fixed    bool
	conn     net.PacketConn // nil unless the protocol runs
	received chan struct{}  // closed and replaced after each message

	life context.Context // lasts from Start to Stop
	end  context.CancelFunc
	done sync.WaitGroup
}

func newNode[M any](name string, interval time.Duration, p protocol[M]) *node[M] {
	return &node[M]{name: name, interval: interval, protocol: p, turn: make(chan struct{}, 1)}
}

func (n *node[M]) lock()   { n.turn <- struct{}{} }
func (n *node[M]) unlock() { <-n.turn }

func (n *node[M]) Name() string { return n.name }

// Start runs the protocol, if the suite has chosen this program.
func (n *node[M]) Start(_ context.Context, p app.Peer) (err error) {
	program, twin := app.Getenv(p, "PROGRAM"), app.Getenv(p, "TWIN")
	if program+twin != "" && twin != "buggy" && twin != "fixed" {
		return fmt.Errorf("TWIN is %q; set it to buggy or fixed", twin)
	}
	n.lock()
	defer n.unlock()
	if n.dir, err = p.Dir(); err != nil {
		return err
	}
	n.peer, n.self, n.fixed = p, p.Self().Name, twin == "fixed"
	n.life, n.end = context.WithCancel(context.Background())
	if program == n.name || program == "" && n.load("fixed", &n.fixed) { // the command "run" saves this file
		return n.run()
	}
	return nil
}

func (n *node[M]) Stop(context.Context) (err error) {
	n.end()
	n.lock()
	if n.conn != nil {
		err = n.conn.Close()
	}
	n.peer, n.conn = nil, nil
	n.unlock()
	n.done.Wait()
	return err
}

// run starts the protocol.
func (n *node[M]) run() error {
	conn, err := n.peer.ListenPacket(n.name)
	if err != nil {
		return err
	}
	n.conn, n.received = conn, make(chan struct{})
	n.protocol.begin()
	n.done.Go(func() {
		for n.sleep(n.interval) {
			n.step(n.protocol.tick)
		}
	})
	n.done.Go(func() { n.listen(conn) })
	return nil
}

func (n *node[M]) listen(conn net.PacketConn) {
	buf := make([]byte, app.MaxPacket)
	for {
		size, from, err := conn.ReadFrom(buf)
		if err != nil {
			return
		}
		var m M
		sender, err := app.ParseAddr(from.String())
		if err != nil || json.Unmarshal(buf[:size], &m) != nil {
			continue
		}
		n.step(func() {
			n.protocol.receive(sender.Member, m)
			close(n.received)
			n.received = make(chan struct{})
		})
	}
}

// step calls f with the lock, unless the node has stopped.
func (n *node[M]) step(f func()) {
	n.lock()
	defer n.unlock()
	if n.life.Err() == nil {
		f()
	}
}

// sleep waits for d. It returns false if the node stops before that.
func (n *node[M]) sleep(d time.Duration) bool {
	select {
	case <-n.life.Done():
		return false
	case <-time.After(d):
		return true
	}
}

// send sends a message in one packet. A node that is stopping is silent, because its last save may
// have failed.
func (n *node[M]) send(to string, m M) {
	if b, err := json.Marshal(m); err == nil && n.life.Err() == nil {
		_, _ = n.conn.WriteTo(b, app.Addr{Member: to, Service: n.name}) // protocols expect losses
	}
}

// sendAll sends a message to all other peers.
func (n *node[M]) sendAll(m M) {
	for _, to := range cluster {
		if to != n.self {
			n.send(to, m)
		}
	}
}
