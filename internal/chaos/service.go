package chaos

import (
	"slices"

	"peerlab.example/peerlab/internal/network"
)

// These kinds hit the calls between services. They are not part of Usual.
const (
	DNS       = Kind(network.DNS)
	Fragment  = Kind(network.Fragment)
	Truncate  = Kind(network.Truncate)
	Handshake = Kind(network.Handshake)
)

// OfServices reports whether k is one of these.
func (k Kind) OfServices() bool { return k == DNS || k == Fragment || k == Truncate || k == Handshake }

// serviceFault picks the rule of such a fault, on the links between one peer and all others.
func (g *Generator) serviceFault(f Fault, peer string) Fault {
	r := network.Fault{Kind: network.FaultKind(f.Kind), Groups: [][]string{{peer}, {network.Others}}}
	switch f.Kind {
	case DNS:
		r.Delay = pick(g, 0, network.Hang)
	case Handshake: // below 100%, each of the first replies gets its turn
		r.Delay, r.Percent = pick(g, 0, 0, network.Hang), pick(g, 25.0, 50, 100)
		if g.isLasting() { // a retry that succeeds would end its effect early
			r.Percent = 100
		}
	case Fragment:
		r.Percent = pick(g, 20.0, 50, 100)
	default:
		// Some messages must pass, or no client would get beyond its login. One direction at a time
		// keeps truncated requests from hiding the replies.
		r.Percent, r.OneWay = float64(5*(1+g.random.IntN(10))), true
		if inbound := pick(g, false, true); inbound {
			slices.Reverse(r.Groups)
		}
	}
	f.Rule = r
	return f
}
