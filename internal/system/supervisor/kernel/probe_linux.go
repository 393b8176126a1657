package kernel

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/netip"

	"github.com/vishvananda/netlink"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/system/netns/flow"
)

// Probe returns the reason for each kind of fault that this process cannot make. withService is set if faults
// must also reach the bootstrap service. Probe does not disturb any traffic, and must not overlap with Set.
// If this process lacks the rights, the reason ends with the text of os.ErrPermission.
func Probe(withService bool) map[network.FaultKind]error {
	detour := probeDetour()
	var service error
	if withService {
		service = detour
	}
	delay := checkQueue(network.Latency)
	lacks := map[network.FaultKind]error{
		network.Partition: probeDrops(flow.Flow{Drop: true}),
		network.Loss:      probeDrops(flow.Flow{Loss: 0.5}),
		network.Bandwidth: cmp.Or(checkQueue(network.Bandwidth), service),
		network.Latency:   cmp.Or(delay, service),
		network.Reorder:   cmp.Or(delay, service),
		network.Duplicate: cmp.Or(delay, detour),
	}
	maps.DeleteFunc(lacks, func(_ network.FaultKind, lack error) bool { return lack == nil })
	return lacks
}

func probeShapes(f flow.Flow) []shape {
	return []shape{{host: netip.IPv4Unspecified(), matches: matches[flow.Packets], flow: f}}
}

// probeDetour leads the packets of a new device to itself, as addDetours would. The device stays down.
func probeDetour() error {
	link := &netlink.Ifb{LinkAttrs: netlink.LinkAttrs{Name: "peerlab-probe"}}
	err := netlink.LinkAdd(link)
	if err == nil {
		if err = netlink.QdiscAdd(ingressOf(link.Index)); err == nil {
			err = addFilters(link.Index, ingress, probeShapes(flow.Flow{})[0], netlink.U32{RedirIndex: link.Index})
		}
		err = errors.Join(err, netlink.LinkDel(link))
	}
	if err != nil {
		return explain(fmt.Errorf("queue incoming packets: %w", err), incoming.modules)
	}
	return nil
}
