package kernel

import (
	"encoding/binary"
	"fmt"
	"hash/fnv"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// addFilters adds the filters of a shape to a queue. filter says where they send the packets.
func addFilters(dev int, queue uint32, s shape, filter netlink.U32) error {
	// A lower priority number wins. Filters of the same priority must have the same protocol.
	filter.FilterAttrs = netlink.FilterAttrs{LinkIndex: dev, Parent: queue, Protocol: unix.ETH_P_IP, Priority: 2*s.rank + 1}
	if s.host.Is6() {
		filter.Protocol, filter.Priority = unix.ETH_P_IPV6, filter.Priority+1
	}
	for _, m := range s.matches {
		for _, keys := range m.keys(s.host, queue == root) {
			f := filter // FilterAdd changes it
			f.Sel = &netlink.TcU32Sel{Flags: netlink.TC_U32_TERMINAL, Keys: slices.Clip(keys)}
			if err := netlink.FilterAdd(&f); err != nil {
				return err
			}
		}
	}
	return nil
}

// keys returns the conditions of each filter for the matching packets to a host, or from it. Like
// the command tc, it expects IP headers without options.
func (m match) keys(host netip.Addr, sent bool) [][]netlink.TcU32Key {
	key := func(offset, mask, value uint32) netlink.TcU32Key {
		return netlink.TcU32Key{Off: int32(offset), Mask: mask, Val: value} //nolint:gosec // headers are short
	}
	var address []netlink.TcU32Key
	offset := hostOffset(host, sent)
	for word := range slices.Chunk(host.AsSlice(), 4) {
		address = append(address, key(offset, 0xffffffff, binary.BigEndian.Uint32(word)))
		offset += 4
	}
	protocol, ports := key(8, 0xff<<16, uint32(m.protocol)<<16), uint32(20)
	if host.Is6() {
		protocol, ports = key(4, 0xff<<8, uint32(m.protocol)<<8), 40
	}
	keys := slices.Clone(address)
	if m.protocol != 0 {
		keys = append(keys, protocol)
	}
	if m.from != 0 {
		keys = append(keys, key(ports, 0xffff<<16, uint32(m.from)<<16))
	}
	if m.to != 0 {
		keys = append(keys, key(ports, 0xffff, uint32(m.to)))
	}
	if host.Is6() && m.protocol == unix.IPPROTO_UDP { // a fragment has its protocol in a second header
		fragment := []netlink.TcU32Key{key(4, 0xff<<8, unix.IPPROTO_FRAGMENT<<8), key(40, 0xff<<24, unix.IPPROTO_UDP<<24)}
		return [][]netlink.TcU32Key{keys, append(address, fragment...)}
	}
	return [][]netlink.TcU32Key{keys}
}

// stampPriority is the priority of a stamp. A stamp is a filter that matches no packet. It marks a
// queue as peerlab's, and has a hash of the queue's shapes in place of a class.
const stampPriority = 7946

func stampOf(dev int, all []shape) uint32 {
	h := fnv.New32a()
	fmt.Fprint(h, dev)
	for _, s := range all {
		fmt.Fprint(h, s.host, s.matches, s.flow)
	}
	return h.Sum32()
}

func addStamp(queue netlink.Qdisc, stamp uint32) error {
	q := queue.Attrs()
	attrs := netlink.FilterAttrs{LinkIndex: q.LinkIndex, Parent: q.Handle, Protocol: unix.ETH_P_LOOP, Priority: stampPriority}
	return netlink.FilterAdd(&netlink.U32{FilterAttrs: attrs, ClassId: stamp})
}

// stamped returns the queue of a type that has a stamp, or nil if there is none.
func stamped(kind string) (queue netlink.Qdisc, stamp uint32, err error) {
	queues, err := netlink.QdiscList(nil)
	if err != nil {
		return nil, 0, err
	}
	for _, q := range queues {
		if q.Type() != kind {
			continue
		}
		dev := &netlink.Device{LinkAttrs: netlink.LinkAttrs{Index: q.Attrs().LinkIndex}}
		filters, err := netlink.FilterList(dev, q.Attrs().Handle)
		if err != nil {
			return nil, 0, err
		}
		for _, f := range filters {
			if f, ok := f.(*netlink.U32); ok && f.Priority == stampPriority && f.Protocol == unix.ETH_P_LOOP {
				return q, f.ClassId, nil
			}
		}
	}
	return nil, 0, nil
}
