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

// peerMachine implements crew.Machine, through which the coordinator starts one peer and injects
// faults. It has the state that outlasts a restart of the peer. It also implements peer.Memory, so
// it keeps what a real peer would write to its state file.
type peerMachine struct {
	crew.Bare
	crew.OutputTail
	sim         *simulation
	name        string
	lastProcess atomic.Pointer[process]
	member      atomic.Pointer[peer.Peer]       // the peer in lastProcess
	disk        atomic.Pointer[string]          // the latest argument of SetDisk, or nil
	firstIP     string                          // its first address, which identifies it
	movedIP     atomic.Pointer[string]          // its address after a move
	remembered  atomic.Pointer[peer.Remembered] // the content of the peer.Memory
	printer     outputPrinter
	starts      atomic.Int32
	// unplugged makes the next kill silent, like a power loss: the peer's connections are not
	// reset. The network answers for the peer again when it restarts.
	unplugged atomic.Bool
	// executor runs the commands of the peer. It is nil while the peer is down.
	executor atomic.Pointer[command.Executor]
}

// Load implements peer.Memory. It returns what an earlier process has saved.
func (p *peerMachine) Load() (r peer.Remembered, err error) {
	if kept := p.remembered.Load(); kept != nil {
		r = *kept
	}
	return r, nil
}

// ip returns its current address.
func (p *peerMachine) ip() string { return *cmp.Or(p.movedIP.Load(), &p.firstIP) }

// Addresses returns the peer's addresses, including the values of $HOST, $PORT and $DIR for "env"
// lines. If peers can move, all have the same ports, so that one can take over the whole address of
// another.
func (p *peerMachine) Addresses() crew.Addresses {
	ip := p.ip()
	at := crew.Addresses{Host: ip, Port: sim.PeerPort, Listen: ip + ":0", Gossip: ip + ":0", Dir: p.sim.dir(p.name)}
	if slices.Contains(p.sim.suite.Needs, suite.CanMove) {
		at.Listen, at.Gossip = ip+":7800", ip+":7946"
	}
	return at
}

func (p *peerMachine) Move(to crew.Address) error {
	ip := sim.IPOf(p.sim.suite.Peers, to)
	p.sim.network.Move(p.firstIP, ip)
	p.movedIP.Store(&ip)
	return nil
}

func (p *peerMachine) SetDisk(state string) error {
	p.awaitReaped() // a killed peer may still have open files
	err := p.sim.disks.Set(p.name, state)
	if err == nil {
		p.disk.Store(&state)
	}
	return err
}

// awaitReaped waits for the cleanup after the peer's latest process, if that has died.
func (p *peerMachine) awaitReaped() {
	if last := p.lastProcess.Load(); last != nil && last.Dead() {
		<-last.reaped
	}
}

// SetClock skews the peer's wall clock. Only the deterministic runtime can change time.Now for one
// peer. Without it, only Peer.Clock changes.
func (p *peerMachine) SetClock(ahead time.Duration) error {
	p.sim.limits.skewed.Store(true)
	if seeded.Built {
		p.lastProcess.Load().group.SetSkew(ahead)
	} else {
		p.member.Load().SkewClock(ahead)
	}
	return nil
}

func (p *peerMachine) Unplug() error {
	p.unplugged.Store(true)
	return nil
}

func (p *peerMachine) PlugIn() error {
	p.unplugged.Store(false)
	return nil
}

// Wipe deletes the peer's saved state and all its files.
func (p *peerMachine) Wipe() error {
	p.awaitReaped()
	p.remembered.Store(nil)
	if p.sim.breaksDisks() {
		_ = p.SetDisk("ok") // fails if the disk is an ordinary one
	}
	return os.RemoveAll(p.sim.dir(p.name))
}
