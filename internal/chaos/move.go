package chaos

import (
	"slices"
	"strings"
)

// moveString formats a fault after which a peer returns at another address, as a suite writes it:
// "move alice to bob" for a graceful stop, and "kill alice and move to bob" for a kill.
func (f Fault) moveString() string {
	to := ""
	if f.To != "" {
		to = " to " + f.To
	}
	if f.Kind == Stop {
		return string(Move) + " " + strings.Join(f.Peers, ",") + to
	}
	f.Moves = false
	return f.String() + " and " + string(Move) + to
}

// moves turns f into a stop or a kill after which peers[0] returns at another address.
//
// The interesting case is a peer that takes over the address of another. So moves often returns a
// second fault, in which an heir takes the address of peers[0] at the same moment, while the others
// still expect peers[0] there. Or peers[0] takes an address of the peer that moved last.
func (g *Generator) moves(f Fault, peers []string) []Fault {
	f.Kind, f.Moves, f.Peers = Stop, true, peers[:1]
	if g.chance(moveByKillChance) && !slices.Contains(g.Without, Kill) || slices.Contains(g.Without, Stop) {
		f.Kind, f.KillOptions = Kill, g.killOptions()
	}
	earlier := g.lastMoved
	g.lastMoved = peers[0]
	if len(peers) > 1 && !g.Aimed && !g.isLasting() && g.chance(moveWithHeirChance) {
		heir := f
		heir.Peers, heir.To = peers[1:2], peers[0]
		f.To = pick(g, "", peers[1]) // the two may swap
		return []Fault{f, heir}
	}
	if g.chance(moveToEarlierChance) {
		f.To = earlier
	}
	return []Fault{f}
}
