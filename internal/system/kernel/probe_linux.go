package kernel

import (
	"cmp"
	"errors"
	"maps"
	"net/netip"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/system/plug"
)

// Probe finds out which kinds of faults this process cannot inject, and returns the reason for
// each. Links with a fixed bandwidth or latency need the same kernel features as those faults.
// Probe tries the faults on the loopback device, which may lose a packet meanwhile. If this process
// lacks the privileges, the reason ends with the text of os.ErrPermission.
func Probe() map[network.FaultKind]error {
	d := Device{Name: "lo"}
	defer d.remove()
	peers := map[string]netip.AddrPort{ // no packet has these addresses
		"a": netip.MustParseAddrPort("192.0.2.1:0"), "b": netip.MustParseAddrPort("192.0.2.2:0"),
	}
	try := func(r network.Fault) error {
		r.Groups, r.OneWay = [][]string{{"b"}, {"a"}}, true
		return d.Set("a", peers, network.Links{}, []network.Fault{r})
	}
	drop := try(network.Fault{Kind: network.Partition})
	queue := try(network.Fault{Kind: network.Bandwidth, BytesPerSecond: 1})
	delay := cmp.Or(checkNetem(), queue)
	lacks := map[network.FaultKind]error{
		network.Partition: drop, network.Loss: drop, network.Bandwidth: queue,
		network.Unreachable: cmp.Or(drop, checkRoutes(peers)), network.Reset: plug.CheckReset(),
		// Suites can use either all three or none.
		network.Latency: delay, network.Reorder: delay, network.Duplicate: delay,
	}
	maps.DeleteFunc(lacks, func(_ network.FaultKind, lack error) bool { return lack == nil })
	return lacks
}

// remove undoes what Probe has set.
func (d *Device) remove() {
	if d.link != nil {
		_ = d.setOffload(true)
		_ = netlink.QdiscDel(hooksOf(d.link))
	}
	if d.in.dev != 0 {
		_ = netlink.LinkDel(&netlink.Ifb{LinkAttrs: netlink.LinkAttrs{Index: d.in.dev}})
	}
}

// checkNetem asks for a netem queue without options on the loopback device. That always fails, and the
// error shows whether the kernel knows the queue.
func checkNetem() error {
	attrs := netlink.QdiscAttrs{LinkIndex: 1, Parent: netlink.HANDLE_ROOT, Handle: netlink.MakeHandle(GossipPort, 0)}
	switch err := netlink.QdiscReplace(&netlink.GenericQdisc{QdiscAttrs: attrs, QdiscType: "netem"}); {
	case errors.Is(err, unix.EINVAL):
		return nil
	case errors.Is(err, unix.ENOENT):
		return errors.New("this kernel lacks the module sch_netem, which latency, duplicates and reordering need")
	default:
		return explain(err, "the module sch_netem")
	}
}
