package kernel

import (
	"errors"
	"fmt"

	"github.com/vishvananda/netlink"

	"peerlab.example/peerlab/internal/network"
)

// AfterUplink corrects the traffic counts t of a peer whose outgoing bandwidth is limited. t counts
// a packet as sent when it leaves its socket. The result counts only the packets that have left the
// queue of that limit, the uplink. Without an uplink, it returns t.
func (d *Device) AfterUplink(t network.Traffic) (network.Traffic, error) {
	if d.late.dev == 0 || d.out.dev == 0 { // only a peer with an uplink has both these queues
		return t, nil
	}
	queues, err := netlink.QdiscList(&netlink.Ifb{LinkAttrs: netlink.LinkAttrs{Index: d.out.dev}})
	if err != nil {
		return t, fmt.Errorf("read the counters of the uplink: %w", err)
	}
	for _, q := range queues {
		if a := q.Attrs(); a.Parent == netlink.HANDLE_ROOT && a.Statistics != nil {
			t.SentPackets, t.SentBytes = uint64(a.Statistics.Basic.Packets), a.Statistics.Basic.Bytes
			return t, nil
		}
	}
	return t, errors.New("a program has deleted the uplink's qdisc")
}
