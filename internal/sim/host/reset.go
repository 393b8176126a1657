package host

import (
	"encoding/json"
	"slices"
	"strconv"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/machine"
)

// reset resets one TCP connection of the named peer. text is the JSON of a sim.ResetArgs, which
// chooses the connection. It returns the name of the other end, or "" if no connection matches.
func (l *simulatedLab) reset(w *machine.World, name, text string) (other string) {
	var r sim.ResetArgs
	_ = json.Unmarshal([]byte(text), &r)                                 // comes from package inside
	other, _ = r.Rule.ResetOne(name, w.Connections()[l.ip(name)], r.Key) // cannot fail
	return other
}

// connected returns the peers that have an open connection to another peer.
func (l *simulatedLab) connected(w *machine.World) (names []string) {
	open := w.Connections()
	for _, name := range l.peers {
		if slices.ContainsFunc(open[l.ip(name)], network.Connection.ToPeer) {
			names = append(names, name)
		}
	}
	return names
}

// requestFault answers sim.CutBy and sim.LookUp for an HTTP request of the named peer.
func (l *simulatedLab) requestFault(w *machine.World, how sim.Control, name, args string) int32 {
	m := l.machine(w, name)
	fault, hangs := "", false
	if how == sim.LookUp {
		fault, hangs = m.LookUp(w.Address(l.ip(args)))
	} else {
		port, _ := strconv.ParseUint(args, 10, 16) // comes from package inside
		fault = m.CutBy(uint16(port))
	}
	if fault == "" {
		return 0
	}
	writeAnswer(w, sim.FaultFile, fault)
	if hangs {
		return sim.LookUpHangs
	}
	return 1
}

// faultHit answers sim.FaultHit.
func faultHit(w *machine.World, text string) int32 {
	var r network.Fault
	_ = json.Unmarshal([]byte(text), &r) // comes from package inside
	if w.HasHit(r) {
		return 1
	}
	return 0
}
