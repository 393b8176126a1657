package chaos

import "strings"

// moveString is String for a fault with Moves.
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

// moves completes a fault of the kind Move. Mostly, a peer inherits an address. The peer that leaves it often goes
// at the same moment, so the others still expect it there.
func (g *Generator) moves(f Fault, peers []string) []Fault {
	f.Kind, f.Moves, f.Peers = Stop, true, peers[:1]
	if g.chance(moveByKillChance) {
		f.Kind, f.KillOptions = Kill, g.killOptions()
	}
	earlier := g.lastMoved
	g.lastMoved = peers[0]
	if len(peers) > 1 && !g.Aimed && g.chance(moveWithHeirChance) {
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
