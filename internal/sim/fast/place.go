package fast

import (
	"cmp"
	"os"
	"slices"
	"sync/atomic"
	"time"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/peer"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/seeded"
	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// place is the machine of a peer. It has the peer.Memory, which replaces a state file.
type place struct {
	crew.Bare
	crew.OutputTail
	sim     *simulation
	name    string
	last    atomic.Pointer[process]
	member  atomic.Pointer[peer.Peer] // of last
	disk    atomic.Pointer[string]    // its state, after SetDisk
	first   string                    // its first address, which identifies it
	moved   atomic.Pointer[string]    // its address after a move
	kept    atomic.Pointer[peer.Remembered]
	printer printer
	starts  atomic.Int32
	// unplugged makes the next kill silent. The network ends the silence when the peer starts.
	unplugged atomic.Bool
	// executor runs the commands of the peer. It is nil while the peer is down.
	executor atomic.Pointer[command.Executor]
}

func (p *place) Load() (r peer.Remembered, err error) {
	if kept := p.kept.Load(); kept != nil {
		r = *kept
	}
	return r, nil
}

// ip returns its current address.
func (p *place) ip() string { return *cmp.Or(p.moved.Load(), &p.first) }

// Addresses also has the values of $HOST, $PORT and $DIR in lines "env". If peers move, all have the same ports,
// so that one can inherit a whole address.
func (p *place) Addresses() crew.Addresses {
	ip := p.ip()
	at := crew.Addresses{Host: ip, Port: sim.PeerPort, Listen: ip + ":0", Gossip: ip + ":0", Dir: p.sim.dir(p.name)}
	if slices.Contains(p.sim.suite.Needs, suite.CanMove) {
		at.Listen, at.Gossip = ip+":7800", ip+":7946"
	}
	return at
}

func (p *place) Move(to crew.Address) error {
	ip := sim.IPOf(p.sim.suite.Peers, to)
	p.sim.network.Move(p.first, ip)
	p.moved.Store(&ip)
	return nil
}

func (p *place) SetDisk(state string) error {
	p.awaitReaped() // a killed peer may still have open files
	err := p.sim.disks.Set(p.name, state)
	if err == nil {
		p.disk.Store(&state)
	}
	return err
}

// awaitReaped waits for the cleanup after the peer's last life, if that is over.
func (p *place) awaitReaped() {
	if last := p.last.Load(); last != nil && last.Dead() {
		<-last.reaped
	}
}

func (p *place) SetClock(ahead time.Duration) error {
	p.sim.limits.skewed.Store(true)
	if seeded.Built {
		p.last.Load().group.SetSkew(ahead)
	} else {
		p.member.Load().SkewClock(ahead)
	}
	return nil
}

func (p *place) Unplug() error {
	p.unplugged.Store(true)
	return nil
}

func (p *place) PlugIn() error {
	p.unplugged.Store(false)
	return nil
}

func (p *place) Wipe() error {
	p.awaitReaped()
	p.kept.Store(nil)
	if p.sim.breaksDisks() {
		_ = p.SetDisk("ok") // fails if the disk is an ordinary one
	}
	return os.RemoveAll(p.sim.dir(p.name))
}
