package interp

import (
	"maps"
	"slices"
	"sync"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// idleWarnings says, for each kind of fault that is watched, why it may have hit nothing.
var idleWarnings = map[network.FaultKind]string{
	network.Hangup: "no reply was lost; the fault needs requests between peers while it lasts, " +
		"and its arrow points from the server to its caller",
	network.DNS: "no look-up was hit; the peer before the arrow must look up another peer's name while the fault lasts, " +
		"and programs may cache addresses",
	network.Fragment: "no data was split; the fault needs TCP traffic between peers while it lasts",
	network.Truncate: "no message was truncated; the fault needs TCP traffic between peers while it lasts",
	network.Handshake: "no connection was hit; the fault needs TCP connections between peers while it lasts, " +
		"and its arrow points from the server to its caller",
}

// watchedLines collects the lines with such faults. One whose arrow points the wrong way does
// nothing, and only the end of the run shows that.
type watchedLines struct {
	mu    sync.Mutex
	rules map[string][]network.Fault // guarded by mu; by the text of their line
}

// add notes a rule of a line, if its kind is watched.
func (all *watchedLines) add(line string, r network.Fault) {
	if idleWarnings[r.Kind] == "" {
		return
	}
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.rules == nil {
		all.rules = map[string][]network.Fault{}
	}
	all.rules[line] = append(all.rules[line], r)
}

// addPlayed notes the rules of a "faults" block, or of chaos that has only watched kinds. Among
// other random faults, it is normal that some miss.
func (all *watchedLines) addPlayed(step *suite.Step, played []record.TimedFault) {
	random, isChaos := step.Action.(*suite.Chaos)
	unwatched := func(k chaos.Kind) bool { return idleWarnings[network.FaultKind(k)] == "" }
	for _, f := range played {
		if !isChaos {
			all.add("lab "+f.What, f.Fault.Rule)
		} else if !slices.ContainsFunc(random.Kinds, unwatched) {
			all.add(step.Text, f.Fault.Rule)
		}
	}
}

// warnOfIdleFaults warns of each line that has hit nothing. All steps must have ended.
func (c *Coordinator) warnOfIdleFaults() {
	for _, line := range slices.Sorted(maps.Keys(c.watched.rules)) {
		rules := c.watched.rules[line]
		if c.opt.FaultHit != nil && !slices.ContainsFunc(rules, c.opt.FaultHit) {
			warning := record.Unapplied.At(nil, "%s: %s", line, idleWarnings[rules[0].Kind]).About(line)
			c.opt.Book.Write(record.Change{Warning: &warning})
		}
	}
}
