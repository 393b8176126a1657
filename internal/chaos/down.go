package chaos

import (
	"slices"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/network"
)

// TakesDown reports whether the random faults of this kind take peers down.
func (k Kind) TakesDown() bool { return k.takesAway() || k.Kills() || k.splits() }

// Down returns the peers in all that the faults kill, stop, freeze or cut off from the network.
func Down(all []string, faults ...Fault) []string {
	var down []string
	for _, f := range faults {
		if f.Kind.takesAway() {
			down = append(down, f.Peers...)
		} else {
			down = append(down, CutOff(all, f.Rule)...)
		}
	}
	return phrase.Only(all, down)
}

// Cuts reports whether a rule can cut peers off. Only a partition, a missing route or a loss of 100% does
// that, also in one direction or on one channel.
func Cuts(r network.Fault) bool { return r.Conditions().Lost >= 1 }

// CutOff returns the peers that a rule cuts off. These are all its sides except the largest, so the
// remaining peers can all reach each other. In a tie, the side "*" remains, or else the last side.
// A rule without sides cuts off all peers.
func CutOff(all []string, r network.Fault) (cut []string) {
	if !Cuts(r) {
		return nil
	}
	named := network.WithoutRanges(slices.Concat(r.Groups...), all)
	// Find the side that remains. The group "*" stands for all peers that the rule does not name.
	var largest []string
	largestIsOthers := false
	for _, group := range r.Groups {
		isOthers := group[0] == network.Others
		side := phrase.Only(all, network.WithoutRanges(group, all))
		if isOthers {
			side = phrase.Without(all, named)
		}
		if len(side) > len(largest) || len(side) == len(largest) && !largestIsOthers {
			largest, largestIsOthers = side, isOthers
		}
	}
	// A peer outside that side is cut off only if the rule really separates it from some peer.
	rest := phrase.Without(all, largest)
	if len(named) > 0 && !slices.Contains(named, network.Others) {
		rest = phrase.Only(rest, named)
	}
	for _, name := range rest {
		separated := func(other string) bool { return other != name && (r.Crosses(name, other) || r.Crosses(other, name)) }
		if slices.ContainsFunc(largest, separated) || slices.ContainsFunc(rest, separated) {
			cut = append(cut, name)
		}
	}
	return cut
}
