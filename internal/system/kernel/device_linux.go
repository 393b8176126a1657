package kernel

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"os"
	"slices"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"

	"peerlab.example/peerlab/internal/network"
)

// This file installs the network faults of one peer in Linux traffic control (tc). BPF filters on
// the peer's interface drop packets, or divert them to an ifb (a virtual device that only queues).
// There the packets wait in a "tree": an htb qdisc whose classes limit bandwidth, and whose netem
// leaves add delay. "Links" are the fixed latencies and bandwidths of the run, whereas a
// netlink.Link is a network interface. Each filter has one job; see filterJob.

// The modules of the kernel for filters, and for packets that wait.
const (
	filterModules = "the modules sch_ingress and cls_bpf"
	queueModules  = "the modules sch_htb, act_mirred and ifb"
)

// installed is what a Device has given to the kernel.
type installed struct {
	link netlink.Link // the peer's interface; nil until it can hold filters
	// in and out are the trees for received and sent packets, each on its own ifb device. late is
	// on the interface itself, and adds the latency after packets have passed a limited uplink.
	in, out, late htbTree
	filters       map[filter][]hostEntry   // the entries that each filter has now
	diverted      map[divertedTraffic]bool // the sent traffic that has ever gone to the ifb
	offloadOff    bool                     // whether segmentation offload is turned off
}

func (s *installed) trees() []*htbTree { return []*htbTree{&s.in, &s.out, &s.late} }

// Prepare makes the interface with an address ready for filters. That can lose a few packets, so
// call it before there is traffic. If it fails, Set tries again, and reports the error.
func (d *Device) Prepare(self netip.Addr) { _ = d.attach(self) }

func (d *Device) attach(self netip.Addr) error {
	if d.link != nil {
		return nil
	}
	link, err := d.find(self)
	if err != nil {
		return err
	}
	if err := netlink.QdiscReplace(hooksOf(link)); err != nil {
		return explain(fmt.Errorf("filter packets: %w", err), filterModules)
	}
	d.link = link
	return nil
}

// hooksOf returns the clsact qdisc that holds the filters of both directions.
func hooksOf(link netlink.Link) netlink.Qdisc {
	attrs := netlink.QdiscAttrs{LinkIndex: link.Attrs().Index, Parent: netlink.HANDLE_CLSACT, Handle: 0xffff << 16}
	return &netlink.Clsact{QdiscAttrs: attrs}
}

func (d *Device) find(self netip.Addr) (netlink.Link, error) {
	if d.Name != "" {
		return netlink.LinkByName(d.Name)
	}
	all, err := netlink.AddrList(nil, netlink.FAMILY_ALL)
	if err != nil {
		return nil, fmt.Errorf("list addresses: %w", err)
	}
	i := slices.IndexFunc(all, func(a netlink.Addr) bool { return a.IP.Equal(self.AsSlice()) })
	if i < 0 {
		return nil, fmt.Errorf("no network interface has the peer's address %s", self)
	}
	return netlink.LinkByIndex(all[i].LinkIndex)
}

// Set replaces the faults of the peer self. links must be the same in each call. peers has the
// address of each peer by name, with port 0. A further address of a peer has the key NAME/ADDRESS.
// The entry of the bootstrap service has its port, unless the service has a Device of its own. No
// other address, and no other port of the service, is affected.
//
// Faults combine as in package network, except for jitter: the kernel varies the delay once, by up
// to the sum of the jitters. Set ignores Fault.For. A new bandwidth limit also applies to packets
// that are already queued, but a new delay does not. If the kernel lacks netem, Set injects the
// faults that do not need it, and returns an error.
func (d *Device) Set(self string, peers map[string]netip.AddrPort, links network.Links, faults []network.Fault) error {
	if err := checkAddresses(self, peers, links, faults); err != nil {
		return err
	}
	var refused error
	if i := slices.IndexFunc(faults, delays); i >= 0 {
		if err := checkNetem(); err != nil {
			refused = fmt.Errorf("%s: %w", faults[i], err)
			faults = slices.DeleteFunc(slices.Clone(faults), delays)
		}
	}
	if d.filters == nil && links.Empty() && len(faults) == 0 {
		return refused
	}
	if err := d.attach(peers[self].Addr()); err != nil {
		return err
	}
	if d.filters == nil {
		d.filters, d.diverted = map[filter][]hostEntry{}, map[divertedTraffic]bool{}
	}
	return errors.Join(d.apply(d.plan(self, peers, links, faults)), refused)
}

func delays(r network.Fault) bool { return r.Kind == network.Latency || r.Kind == network.Reorder }

// apply installs a plan in the kernel. The order of the steps matters: a class must exist before a
// filter sends packets to it, and an unused class changes only after no filter leads there.
func (d *Device) apply(p *plan) error {
	c, err := dial()
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }()
	if err := d.setFilters(c, p, drop); err != nil {
		return explain(fmt.Errorf("drop packets: %w", err), filterModules)
	}
	const usedClasses, unusedClasses = true, false
	for _, step := range []func() error{
		func() error { return d.setOffload(p.offload) },
		func() error { return d.addTrees(c, p) },
		func() error { return d.setClasses(c, usedClasses) },
		func() error { return d.setFilters(c, p, classify, postpone, duplicate, divert, divertCopy) },
		func() error { return d.setClasses(c, unusedClasses) },
	} {
		if err := step(); err != nil {
			return explain(fmt.Errorf("queue packets: %w", err), queueModules+", and for delays sch_netem")
		}
	}
	return nil
}

// setOffload turns segmentation offload on or off, with which the interface passes many TCP
// segments as one packet. It does nothing if the interface had no offload to begin with.
func (d *Device) setOffload(on bool) error {
	segments := int(d.link.Attrs().GSOMaxSegs)
	isOn := !d.offloadOff
	if isOn == on || segments <= 1 {
		return nil
	}
	if !on {
		segments = 1
	}
	err := netlink.LinkSetGSOMaxSegs(d.link, segments)
	if err == nil {
		d.offloadOff = !on
	}
	return err
}

// setClasses updates the htb classes that the current plan uses or, if used is false, the others.
func (d *Device) setClasses(c *conn, used bool) error {
	for _, t := range d.trees() {
		if t.dev == 0 {
			continue
		}
		if err := t.flush(c, used); err != nil {
			return err
		}
	}
	return nil
}

// setFilters replaces the filters of some jobs that have changed. A filter that is not needed any
// more stays, and matches nothing.
func (d *Device) setFilters(c *conn, p *plan, jobs ...filterJob) error {
	all := maps.Clone(d.filters)
	maps.Copy(all, p.filters)
	for _, j := range jobs {
		for f := range all {
			if f.job != j || slices.Equal(d.filters[f], p.filters[f]) {
				continue
			}
			t := d.treeOf(f)
			if err := c.setFilter(f, d.link.Attrs().Index, t.dev, d.Ignored, p.filters[f]); err != nil {
				return err
			}
			d.filters[f] = p.filters[f]
		}
	}
	return nil
}

func (d *Device) treeOf(f filter) *htbTree {
	switch {
	case f.job == postpone:
		return &d.late
	case f.sent:
		return &d.out
	}
	return &d.in
}

// addTrees adds the devices and queues that a plan needs. Behind an uplink, it adds the queue for
// latency at once, because adding it later would lose packets.
func (d *Device) addTrees(c *conn, p *plan) error {
	for f := range p.filters {
		if t := d.treeOf(f); f.job != drop && f.job != postpone && t.dev == 0 {
			if err := d.addIFB(c, t, f.sent); err != nil {
				return err
			}
		}
	}
	if p.links.Own[p.self].Up == 0 || d.late.dev != 0 {
		return nil
	}
	c.addTree(d.link.Attrs().Index)
	err := c.flush()
	if errors.Is(err, os.ErrExist) {
		return errForeignQdisc
	}
	if err == nil {
		d.late.dev = d.link.Attrs().Index
	}
	return err
}

var errForeignQdisc = errors.New("the peer's network interface already has an egress qdisc; remove it with tc")

// addIFB adds the ifb device for a direction, with an empty tree.
func (d *Device) addIFB(c *conn, t *htbTree, sent bool) error {
	prefix := "lab-in"
	if sent {
		prefix = "lab-out"
	}
	name := fmt.Sprint(prefix, d.link.Attrs().Index)
	link := &netlink.Ifb{LinkAttrs: netlink.LinkAttrs{Name: name, TxQLen: defaultQueueLimit}}
	if err := netlink.LinkAdd(link); err != nil {
		return err
	}
	_ = netlink.LinkSetIP6AddrGenMode(link, nl.IN6_ADDR_GEN_MODE_NONE) // fails without IPv6
	c.addTree(link.Index)
	if !sent { // only received packets are diverted as copies; see discardChain
		c.addDiscard(d.link.Attrs().Index)
	}
	if err := cmp.Or(c.flush(), netlink.LinkSetUp(link)); err != nil {
		return errors.Join(err, netlink.LinkDel(link))
	}
	t.dev = link.Index
	return nil
}

// explain adds a remedy to an error of the kernel. modules are those that the failed step needs.
func explain(err error, modules string) error {
	switch {
	case err == nil || errors.Is(err, errForeignQdisc):
		return err
	case errors.Is(err, os.ErrPermission):
		return fmt.Errorf("network faults for servers need root and the capability NET_ADMIN: %w", os.ErrPermission)
	}
	return fmt.Errorf("%w; the kernel needs %s", err, modules)
}

// UseCUBIC makes new TCP connections of this network namespace use CUBIC, as Linux does by default
// and as the simulation does. If the kernel refuses, they keep the default of the machine.
func UseCUBIC() {
	routes, _ := netlink.RouteList(nil, netlink.FAMILY_ALL)
	for _, r := range routes {
		r.Congctl, r.Flags = "cubic", r.Flags&int(netlink.FLAG_ONLINK) // the kernel sets the other flags
		_ = netlink.RouteReplace(&r)
	}
}
