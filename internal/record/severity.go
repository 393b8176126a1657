package record

import (
	"cmp"
	"time"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/network"
)

// Only a severe, active fault excuses a peer. This file is the only place that says which faults are
// severe. The section "Strict checks" of the manual lists them for users.

// severity is the worst that a fault can do to a correct peer. Each level includes those before it.
type severity int

const (
	// mild faults happen on ordinary networks and machines. They excuse nothing.
	mild severity = iota
	// refusing faults can make the commands of their peer fail, but not hang.
	refusing
	// hindering faults can keep a peer from answering for seconds.
	hindering
	// blocking faults can keep a value from a running peer for as long as they last.
	blocking
)

// The sizes at which faults become severe.
const (
	severeDuration       = 250 * time.Millisecond
	severePercent        = 10
	severeBytesPerSecond = 1e6
)

// severities has a row for each kind of episode. A test fails if a kind lacks one.
var severities = map[string]func(Episode) severity{
	string(network.Partition):   atAnySize(blocking),
	string(network.Unreachable): atAnySize(blocking),
	string(network.Loss):        byPercentLost,
	string(network.Hangup):      byPercentLost,
	string(network.Truncate):    byPercentLost,
	string(network.Handshake):   byPercentLost,
	string(network.DNS):         atAnySize(blocking),
	string(network.Fragment):    atAnySize(mild),
	string(network.Duplicate):   atAnySize(mild),
	string(network.Reorder):     atAnySize(mild),
	string(network.Latency): func(e Episode) severity {
		return hindering.when(e.Network.Delay+e.Network.Jitter >= severeDuration)
	},
	string(network.Bandwidth): func(e Episode) severity {
		return hindering.when(e.Network.BytesPerSecond < severeBytesPerSecond)
	},

	event.Freeze: atAnySize(blocking),
	event.Stall:  atAnySize(blocking),
	event.Disk: func(e Episode) severity {
		delay, onlySlow := event.FaultSize(e.Text)
		return blocking.when(!onlySlow || delay >= severeDuration)
	},
	event.Clock: func(e Episode) severity {
		skew, _ := event.FaultSize(e.Text)
		return refusing.when(skew.Abs() >= severeDuration)
	},

	// These are over as soon as they begin.
	event.Router:  atAnySize(mild),
	event.Reset:   atAnySize(mild),
	event.Corrupt: atAnySize(mild),
	event.Move:    atAnySize(mild),
	// A program must not excuse itself by crashing.
	event.Respawn: atAnySize(mild),

	// A peer that is down holds back no value, because the others must not have lost it.
	Kill:  atAnySize(hindering),
	Stop:  atAnySize(hindering),
	Quit:  atAnySize(hindering),
	Death: atAnySize(hindering),
}

func atAnySize(s severity) func(Episode) severity { return func(Episode) severity { return s } }

func byPercentLost(e Episode) severity {
	if e.Network.Percent == 100 {
		return blocking
	}
	return hindering.when(e.Network.Percent >= severePercent)
}

// when returns s if the fault is large enough, and otherwise mild.
func (s severity) when(large bool) severity {
	if large {
		return s
	}
	return mild
}

func (e Episode) severity() severity {
	if of, known := severities[cmp.Or(e.Kind, string(e.Network.Kind))]; known {
		return of(e)
	}
	return mild // the record is from a later version
}

// Severe reports whether the fault can excuse a peer while it is active.
func (e Episode) Severe() bool { return e.severity() > mild }

// Blocks reports whether the fault can completely keep a running peer from getting or storing a value.
func (e Episode) Blocks() bool { return e.severity() == blocking }
