// Package chaos draws random faults, and the moments at which they begin. It causes nothing itself:
// package fault does that.
//
//	g := chaos.New(random, chaos.Settings{Kinds: chaos.Usual, Peers: peers, Length: 30 * time.Second})
//	pause := g.Pause(now) // wait this long, or until g.Follows an event
//	faults := g.Draw(now+pause, "", free, allowed)
package chaos

import (
	"strings"
	"time"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/network/nat"
)

// Kind is a kind of fault, as suites write it.
type Kind string

// The kinds of faults.
const (
	Partition = Kind(network.Partition)
	Latency   = Kind(network.Latency)
	Loss      = Kind(network.Loss)
	Duplicate = Kind(network.Duplicate)
	Reorder   = Kind(network.Reorder)
	Bandwidth = Kind(network.Bandwidth)

	Kill      Kind = "kill"
	Freeze    Kind = "freeze"
	Stall     Kind = "stall"
	Clock     Kind = "clock"
	Disk      Kind = "disk"
	Bootstrap Kind = "bootstrap"
	Router    Kind = "router"

	// Stop asks a peer to leave and to end. Only churn and blocks have it, so it is not among All.
	Stop Kind = "stop"
)

// The words after the peers of a kill.
const (
	Torn    = "torn"    // they keep a random part of what they have not synced
	Process = "process" // only their processes end, so they keep all of it
	Silent  = "silent"  // their connections stay half open, and their machines answer nothing until the restart
)

// Death says which of these words a kill has. Process excludes the others.
type Death struct{ Torn, Process, Silent bool }

// Usual are the kinds that every distributed program must survive. All adds those that many right
// programs assume not to happen.
var (
	Usual = []Kind{Partition, Latency, Loss, Duplicate, Reorder, Kill, Freeze, Stall, Router}
	All   = []Kind{Partition, Latency, Loss, Duplicate, Reorder, Kill, Freeze, Stall, Bandwidth, Clock, Disk, Bootstrap, Router}
)

// OfNetwork reports whether faults of this kind are rules of the network.
func (k Kind) OfNetwork() bool {
	return !k.takesAway() && k != Stall && k != Clock && k != Disk && k != Bootstrap && k != Router
}

// takesAway reports whether faults of this kind end or freeze their peers.
func (k Kind) takesAway() bool { return k == Kill || k == Stop || k == Freeze }

// Intact is the State that repairs a disk or starts the bootstrap service.
const Intact = "ok"

// Fault is a fault of any kind.
type Fault struct {
	Kind Kind
	// Rule is a fault of the network, without its length. The other kinds hit Peers.
	Rule  network.Rule
	Peers []string
	// Skew is how far a clock is ahead, and State is "full", "readonly" or Intact for a disk. For the
	// bootstrap service, each State but Intact stops it.
	Skew  time.Duration
	State string
	// Action is what happens to a router. Such a fault has no length.
	Action nat.Action
	// Death belongs to a kill.
	Death
	// AsNew is set if a peer returns without its files, after a kill or a stop with a length.
	AsNew bool
	// At is the time of its beginning, and For its length. Without a length, it lasts until a step repairs it.
	At, For time.Duration
}

// String returns the fault in the language of suites, without "lab" and its times.
func (f Fault) String() string {
	what := string(f.Kind) + " " + strings.Join(f.Peers, ",")
	switch {
	case f.Kind.OfNetwork():
		return f.Rule.String()
	case f.Kind == Bootstrap:
		return "bootstrap stop"
	case f.AsNew:
		f.AsNew = false
		return f.String() + " as new"
	case f.Process:
		return what + " " + Process
	case f.Torn && f.Silent:
		return what + " " + Torn + " " + Silent
	case f.Torn:
		return what + " " + Torn
	case f.Silent:
		return what + " " + Silent
	case f.Kind == Router:
		return what + " " + string(f.Action)
	case f.Kind == Disk:
		return what + " " + f.State
	case f.Kind == Clock && f.Skew > 0:
		return what + " +" + f.Skew.String()
	case f.Kind == Clock:
		return what + " " + f.Skew.String()
	}
	return what
}
