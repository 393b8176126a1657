package kernel

import (
	"errors"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/system/netns/flow"
)

// The handles of the two queues of a device. As a class, root means that a packet does not wait.
const (
	root    uint32 = 1 << 16
	ingress uint32 = 0xffff << 16
)

// detourPrefix begins the names of the ifb devices.
const detourPrefix = "peerlab-ifb"

// maxDelay is a little less than the 32 bits of netem's delay can hold.
const maxDelay = 4 * time.Minute

// checkQueue returns an error if this process cannot make the queues for a kind of fault.
func checkQueue(kind network.FaultKind) error {
	if kind != network.Bandwidth {
		if err := checkModule("netem", "delays, duplicates and reorders packets"); err != nil {
			return err
		}
	}
	return checkModule("htb", "makes packets wait")
}

// checkModule asks for a queue without options on the loopback device. That always fails, and the
// error shows whether the kernel knows the queue.
func checkModule(queue, purpose string) error {
	attrs := netlink.QdiscAttrs{LinkIndex: 1, Parent: netlink.HANDLE_ROOT, Handle: netlink.MakeHandle(flow.GossipPort, 0)}
	switch err := netlink.QdiscReplace(&netlink.GenericQdisc{QdiscAttrs: attrs, QdiscType: queue}); {
	case errors.Is(err, unix.EINVAL):
		return nil
	case errors.Is(err, unix.ENOENT):
		return fmt.Errorf("this kernel lacks the module sch_%s, which %s", queue, purpose)
	default:
		return explain(err, "the module sch_"+queue)
	}
}

// setQueues replaces the queues of the device that has the address self.
func setQueues(self netip.Addr, s shapes) error {
	var dev int
	if len(s.sent)+len(s.received) > 0 {
		var err error
		if dev, err = deviceOf(self); err != nil {
			return err
		}
	}
	return errors.Join(outgoing.set(dev, s.sent), incoming.set(dev, s.received))
}

// deviceOf returns the index of the device that has an address.
func deviceOf(addr netip.Addr) (int, error) {
	all, err := netlink.AddrList(nil, netlink.FAMILY_ALL)
	if err != nil {
		return 0, fmt.Errorf("list addresses: %w", err)
	}
	i := slices.IndexFunc(all, func(a netlink.Addr) bool { return a.IP.Equal(addr.AsSlice()) })
	if i < 0 {
		return 0, fmt.Errorf("no network interface has the peer's address %s", addr)
	}
	return all[i].LinkIndex, nil
}

// direction is one direction of a device.
type direction struct {
	name, modules string
	// queue returns the queue that holds the filters.
	queue func(dev int) netlink.Qdisc
	// fill adds the filters of shapes, and the queues to which they lead.
	fill func(dev int, all []shape) error
}

var (
	outgoing = direction{"outgoing", "the modules sch_htb and cls_u32", rootOf, addClasses}
	incoming = direction{"incoming", "the modules sch_ingress, cls_u32, act_mirred and ifb", ingressOf, addDetours}
)

// set replaces the queues of a direction, unless they already have these shapes.
func (d direction) set(dev int, all []shape) error {
	queue, want := d.queue(dev), stampOf(dev, all)
	old, stamp, err := stamped(queue.Type())
	switch {
	case err != nil && (len(all) > 0 || !errors.Is(err, errors.ErrUnsupported)):
		return explain(fmt.Errorf("list queues: %w", err), d.modules)
	case old != nil && stamp == want:
		return nil
	case old != nil:
		if err := remove(old); err != nil {
			return explain(fmt.Errorf("remove the queue for %s packets: %w", d.name, err), d.modules)
		}
	}
	if len(all) == 0 {
		return nil
	}
	if err = netlink.QdiscAdd(queue); errors.Is(err, unix.EEXIST) {
		return fmt.Errorf("the peer's network interface already has a queue for %s packets; remove it with tc", d.name)
	}
	if err == nil {
		if err = errors.Join(addStamp(queue, want), d.fill(dev, all)); err == nil {
			return nil
		}
		err = errors.Join(err, remove(queue))
	}
	return explain(fmt.Errorf("queue %s packets: %w", d.name, err), d.modules)
}

// remove removes a queue with its filters, and the devices to which they lead.
func remove(queue netlink.Qdisc) error {
	if err := netlink.QdiscDel(queue); err != nil || queue.Attrs().Handle != ingress {
		return err
	}
	links, err := netlink.LinkList()
	for _, l := range links {
		if strings.HasPrefix(l.Attrs().Name, detourPrefix) {
			err = errors.Join(err, netlink.LinkDel(l))
		}
	}
	return err
}

// htb returns a root queue. Packets without a filter go to the class other; with 0, they do not wait.
func htb(dev int, other uint32) netlink.Qdisc {
	queue := netlink.NewHtb(netlink.QdiscAttrs{LinkIndex: dev, Parent: netlink.HANDLE_ROOT, Handle: root})
	queue.Defcls = other
	return queue
}

func rootOf(dev int) netlink.Qdisc { return htb(dev, 0) }

func ingressOf(dev int) netlink.Qdisc {
	return &netlink.Ingress{QdiscAttrs: netlink.QdiscAttrs{LinkIndex: dev, Parent: netlink.HANDLE_INGRESS, Handle: ingress}}
}

// addClasses gives each shape of outgoing packets a class, because links do not share bandwidth.
func addClasses(dev int, all []shape) error {
	last := root
	for _, s := range all {
		class := root
		if s.flow != (flow.Flow{}) {
			last++
			class = last
			if err := addClass(dev, class, s.flow); err != nil {
				return err
			}
		}
		if err := addFilters(dev, root, s, netlink.U32{ClassId: class}); err != nil {
			return err
		}
	}
	return nil
}

// addDetours leads incoming packets through one ifb device for each flow.
func addDetours(dev int, all []shape) error {
	detours := map[flow.Flow]int{{}: 0}
	for _, s := range all {
		detour, known := detours[s.flow]
		if !known {
			var err error
			if detour, err = addDetour(fmt.Sprint(detourPrefix, len(detours)), s.flow); err != nil {
				return err
			}
			detours[s.flow] = detour
		}
		if err := addFilters(dev, ingress, s, netlink.U32{RedirIndex: detour}); err != nil {
			return err
		}
	}
	return nil
}

// addDetour adds an ifb device with the effects of a flow, and returns its index.
func addDetour(name string, f flow.Flow) (int, error) {
	link := &netlink.Ifb{LinkAttrs: netlink.LinkAttrs{Name: name, TxQLen: 1000}}
	if err := netlink.LinkAdd(link); err != nil {
		return 0, err
	}
	if err := netlink.QdiscAdd(htb(link.Index, 1)); err != nil {
		return 0, err
	}
	if err := addClass(link.Index, root+1, f); err != nil {
		return 0, err
	}
	return link.Index, netlink.LinkSetUp(link)
}

// addClass adds a class with the effects of a flow.
func addClass(dev int, class uint32, f flow.Flow) error {
	// The rate is in bits per second. The quantum has no effect, but avoids a warning of the kernel.
	limit := netlink.HtbClassAttrs{Rate: 100e9, Buffer: 1 << 20, Cbuffer: 1 << 20, Quantum: 60000}
	if f.Bandwidth > 0 && f.Bandwidth <= math.MaxUint32 {
		limit.Rate, limit.Buffer, limit.Cbuffer = 8*uint64(f.Bandwidth), 0, 0
	}
	err := netlink.ClassAdd(netlink.NewHtbClass(netlink.ClassAttrs{LinkIndex: dev, Parent: root, Handle: class}, limit))
	if f.Bandwidth = 0; err != nil || f == (flow.Flow{}) {
		return err
	}
	delay, skip := f.Delay()
	return netlink.QdiscAdd(netlink.NewNetem(netlink.QdiscAttrs{LinkIndex: dev, Parent: class}, netlink.NetemQdiscAttrs{
		Limit:       flow.QueueLimit,
		Latency:     microseconds(delay),
		Jitter:      microseconds(f.Jitter),
		Duplicate:   float32(100 * f.Duplicate),
		ReorderProb: float32(100 * skip),
	}))
}

func microseconds(d time.Duration) uint32 {
	return uint32(min(d, maxDelay).Microseconds()) //nolint:gosec // maxDelay fits, and no delay is negative
}
