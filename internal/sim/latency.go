package sim

import (
	"net/netip"
	"time"

	"peerlab.example/peerlab/internal/network/transit"
)

// regions is the number of regions in the profile "wan": the east and the west of the United
// States, Europe, South America, and south-east Asia. Hosts are assigned to the regions in turn.
const regions = 5

// oneWay has half the round-trip time between regions in milliseconds. The values are rounded
// medians between us-east-1, us-west-1, eu-central-1, sa-east-1 and ap-southeast-1 of a large
// cloud, as measured by cloudping.co.
var oneWay = [regions][regions]float64{
	{0.5, 31, 45, 57, 109},
	{31, 0.5, 75, 87, 87},
	{45, 75, 0.5, 102, 79},
	{57, 87, 102, 0.5, 164},
	{109, 87, 79, 164, 0.5},
}

// jitter is the fraction by which a latency varies.
const jitter = 0.1

// LinkConditions returns a function that gives the delay and loss between two addresses, for a
// latency profile: "wan", "lossy", or else a local network. Traffic with the coordinator, which
// runs the suite, has neither delay nor loss.
func LinkConditions(latency string) func(from, to netip.Addr) transit.Conditions {
	outside := netip.MustParseAddr(CoordinatorIP)
	return func(from, to netip.Addr) transit.Conditions {
		switch {
		case from == outside || to == outside:
			return transit.Conditions{}
		case latency == "wan":
			delay := time.Duration(oneWay[Number(from)%regions][Number(to)%regions] * float64(time.Millisecond))
			return transit.Conditions{Delay: delay, Jitter: time.Duration(float64(delay) * jitter)}
		case latency == "lossy":
			return transit.Conditions{Delay: 20 * time.Millisecond, Jitter: 15 * time.Millisecond, Lost: 0.02, Twice: 0.005, Overtaken: 0.01}
		}
		return transit.Conditions{Delay: 300 * time.Microsecond, Jitter: 200 * time.Microsecond}
	}
}
