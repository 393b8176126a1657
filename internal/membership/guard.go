package membership

import (
	"errors"
	"fmt"
	"time"

	lru "github.com/hashicorp/golang-lru"

	"peerlab.example/peerlab/app"
)

// guard filters all messages between hashicorp/memberlist and the network. "Rumours" are SWIM's
// alive, suspect and dead messages, and the "view" is this peer's own table of members.
//
// The guard drops messages that no honest member sends, because memberlist trusts everything: one
// packet with the highest incarnation number would make a live member lost forever.
//
// It also tells the view about rumours. memberlist has no callback for suspicions, but it gossips
// them, so the guard finds them in outgoing packets. Refutations are reported as soon as they
// arrive, because memberlist's queue (v0.7.0) can lose a message before it is sent.
type guard struct {
	*Peer
	seenRumours *lru.Cache // the fingerprints of rumours that the view knows; memberlist repeats them
	budget      receiveBudget

	// passedOn has the fingerprints of the alive messages that our memberlist has accepted and
	// gossiped on. It would decode and ignore each further copy, so the guard drops them. After
	// memberlist has dropped a member, an old alive message may be news again, so NotifyLeave
	// empties this cache.
	passedOn *lru.Cache
}

// maxSeenRumours is how many rumours the guard remembers, so that it need not read them again. When
// 500 members start at the same time, they spread a few thousand rumours.
const maxSeenRumours = 4096

func newGuard(n *Peer) *guard {
	seen, _ := lru.New(maxSeenRumours) // fails only for sizes below 1
	passedOn, _ := lru.New(maxSeenRumours)
	return &guard{Peer: n, seenRumours: seen, passedOn: passedOn, budget: receiveBudget{sizes: make(map[*stream]int)}}
}

// observeOutgoing passes the alive and suspect messages of an outgoing packet to the view.
func (g *guard) observeOutgoing(packet []byte) {
	for m := range messages(packet) {
		if len(m) == 0 || m[0] != msgAlive && m[0] != msgSuspect {
			continue
		}
		key := any(fingerprint(m))
		if g.passedOn.Contains(key) {
			continue
		}
		if m[0] == msgAlive {
			g.passedOn.Add(key, nil)
		}
		if repeated, _ := g.seenRumours.ContainsOrAdd(key, nil); repeated {
			continue
		}
		if r, err := decodeRumour(m); err == nil {
			g.updateView(func() { g.view.applyRumour(r) })
		}
	}
}

// forgetDuplicates lets alive messages pass again that memberlist has already seen.
func (g *guard) forgetDuplicates() { g.passedOn.Purge() }

// admit reports whether to pass a received message to memberlist, and tells the view about alive
// messages. It rewrites a dead message in place into a suspect message, which the member can
// refute. The dead message passes only if this peer has suspected the member for a while.
func (g *guard) admit(m []byte) bool {
	if len(m) == 0 {
		return false
	}
	switch m[0] {
	case msgCompound, msgCompress, msgCRC:
		g.logRejected("a packet", errors.New("malformed or nested gossip message"))
		return false
	case msgAlive, msgSuspect, msgDead:
	default:
		return true
	}
	key := any(fingerprint(m))
	if g.passedOn.Contains(key) {
		return false
	}
	if m[0] == msgAlive && g.seenRumours.Contains(key) {
		return true // already checked, but memberlist has not accepted it yet
	}
	r, err := decodeRumour(m)
	if err == nil {
		err = g.checkIncarnation(r)
	}
	if err != nil {
		g.logRejected("a rumour", err)
		return false
	}
	switch {
	case r.kind == msgAlive:
		g.seenRumours.Add(key, nil)
		g.updateView(func() { g.view.applyRumour(r) })
	case r.kind == msgDead && r.From == r.Node:
		// This is memberlist's leave message, which anyone can forge. Only peerlab's leave messages
		// count, because they prove their sender.
		return false
	case r.kind == msgDead && !g.suspectedLongEnough(r.Node):
		m[0] = msgSuspect
	}
	return true
}

// suspectedLongEnough reports whether a peer has been suspect for so long that a live one would
// have answered. This takes half the shortest time after which memberlist itself declares a suspect
// dead.
func (g *guard) suspectedLongEnough(node string) bool {
	e, t := g.view.entry(node), g.Tuning()
	return e.State == app.Suspect && time.Since(e.since) >= time.Duration(t.SuspicionMult)*t.ProbeInterval/2
}

// refutationMargin is how far the clocks of other members may be behind. checkIncarnation limits
// incarnation numbers by the clock. When this peer refutes a rumour about itself, it answers with a
// higher number, which must still be within the limit of the others. So for rumours about itself,
// its limit is lower by this margin than the one for alive messages.
const refutationMargin = 30 * time.Second

// checkIncarnation rejects incarnation numbers that no honest member has reached. They start at 1
// and grow far less than once a second, so the limit is the Unix time in seconds. If an attacker
// raises a member's number to the limit, the member can soon refute with a higher one, because the
// limit grows. There are three limits:
//
//   - Suspect and dead messages about others: now.
//   - Alive messages about others: maxAhead (5 minutes) later, as their sender's clock may be ahead.
//   - Rumours about this peer: refutationMargin less than that.
func (g *guard) checkIncarnation(r rumour) error {
	limit := time.Now()
	switch {
	case r.Node == g.view.self:
		limit = limit.Add(maxAhead - refutationMargin)
	case r.kind == msgAlive:
		limit = limit.Add(maxAhead)
	}
	if int64(r.Incarnation) > limit.Unix() {
		return fmt.Errorf("member %q has an implausibly high incarnation number %d", r.Node, r.Incarnation)
	}
	return nil
}
