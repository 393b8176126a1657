package machine

import "net/netip"

// Fate is what became of a connection, of data in it, or of a packet.
type Fate struct {
	What     string // Opened, Refused or Dropped
	Packet   bool
	From, To netip.AddrPort // with the first addresses of the machines, not those of their routers
	Fault    string         // the rule that dropped it, or ""
}

// The values of Fate.What.
const (
	Opened  = "opened"  // a listener has got the connection, or a socket the packet
	Refused = "refused" // nothing listens at the port
	Dropped = "dropped" // it was lost; a connection sends it again when the fault is over
)

// firstFreePort is the lowest port that a socket gets if it asks for any.
const firstFreePort = 49152

// Unnamed reports whether the system has chosen both ports, or one of them is the port of gossip.
// peerlab's own traffic looks like that.
func (f Fate) Unnamed() bool {
	from, to := f.From.Port(), f.To.Port()
	return min(from, to) >= firstFreePort || from == gossipPort || to == gossipPort
}

// tell passes a fate to World.Carried.
func (w *World) tell(f Fate) {
	if w.Carried != nil {
		f.From = netip.AddrPortFrom(w.identify(f.From.Addr()), f.From.Port())
		f.To = netip.AddrPortFrom(w.identify(f.To.Addr()), f.To.Port())
		w.Carried(w, f)
	}
}
