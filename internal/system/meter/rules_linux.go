package meter

import (
	"encoding/binary"
	"fmt"
	"math"
	"net/netip"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"
)

// This file builds the nftables rules that count a machine's traffic. Each direction has a chain
// with a counter. The kernel may pass a packet that is larger than the MTU, and cut it into parts
// only at the device. So further chains count these "cuts": one for each part after the first.

// direction describes the chain for sent or for received packets. Its counter has the same name.
type direction struct {
	name   string
	hook   *nftables.ChainHook
	device expr.MetaKey
	// far says whether the other machine is the source (0) or the destination (1) of a packet. It
	// indexes the two addresses, and the two ports.
	far uint32
}

// beforeFragments is a priority before the kernel joins fragments.
const beforeFragments = -450

var (
	sent     = direction{"sent", nftables.ChainHookOutput, expr.MetaKeyOIFTYPE, 1}
	received = direction{"received", nftables.ChainHookPrerouting, expr.MetaKeyIIFTYPE, 0}
)

// segmentation describes how a packet above the MTU is divided: TCP into segments with timestamps,
// and UDP into fragments. That is also close to UDP with segmentation offload, whose sizes nftables
// cannot see.
type segmentation struct {
	family, protocol byte
	headers          uint32 // of each part
}

var segmentations = []segmentation{
	{unix.NFPROTO_IPV4, unix.IPPROTO_TCP, 52},
	{unix.NFPROTO_IPV4, unix.IPPROTO_UDP, 20},
	{unix.NFPROTO_IPV6, unix.IPPROTO_TCP, 72},
	{unix.NFPROTO_IPV6, unix.IPPROTO_UDP, 48},
}

// name returns the name of the chain and of the counter for these cuts.
func (c segmentation) name(d direction) string {
	return fmt.Sprintf("%s-cuts-%d-%d", d.name, c.family, c.protocol)
}

// ruleset has the connection and the values from which the rules are built.
type ruleset struct {
	conn        *nftables.Conn
	table       *nftables.Table
	own         netip.Addr
	coordinator netip.AddrPort
	mtu         uint32
}

// load adds the table. Each chain has its own transaction, because only root may enlarge the socket's buffers.
func (r ruleset) load() error {
	r.conn.AddTable(r.table)
	for _, d := range []direction{sent, received} {
		for _, c := range segmentations {
			if err := r.addChain(&nftables.Chain{Name: c.name(d)}, r.countCuts(d, c)); err != nil {
				return err
			}
		}
		chain := &nftables.Chain{
			Name: d.name, Type: nftables.ChainTypeFilter, Hooknum: d.hook, Priority: nftables.ChainPriorityRef(beforeFragments),
		}
		if err := r.addChain(chain, r.countPackets(d)); err != nil {
			return err
		}
	}
	return nil
}

// rule has conditions, and then what happens to a packet that meets them.
type rule = []expr.Any

// addChain adds a chain, and a counter of the same name.
func (r ruleset) addChain(chain *nftables.Chain, rules []rule) error {
	chain.Table = r.table
	r.conn.AddObj(&nftables.CounterObj{Table: r.table, Name: chain.Name})
	r.conn.AddChain(chain)
	return r.addRules(chain, rules)
}

// addRules adds rules to a chain, and ends the transaction.
func (r ruleset) addRules(chain *nftables.Chain, rules []rule) error {
	for _, exprs := range rules {
		r.conn.AddRule(&nftables.Rule{Table: r.table, Chain: chain, Exprs: exprs})
	}
	return r.conn.Flush()
}

// countPackets returns the rules that each packet of a direction meets.
func (r ruleset) countPackets(d direction) (rules []rule) {
	for _, match := range r.ignored(d) {
		rules = append(rules, append(match, &expr.Verdict{Kind: expr.VerdictAccept}))
	}
	rules = append(rules, count(d.name))
	for _, c := range segmentations {
		jump := rule{&expr.Verdict{Kind: expr.VerdictJump, Chain: c.name(d)}}
		rules = append(rules, slices.Concat(longerThan(r.mtu), family(c.family), protocol(c.protocol), jump))
	}
	return rules
}

// ignored returns the conditions for each kind of packet that does not count.
func (r ruleset) ignored(d direction) []rule {
	const afterEcho = 130 // the first type of ICMPv6 for neighbours, routers and multicast
	coordinator := slices.Concat(host(d, r.coordinator.Addr()), protocol(unix.IPPROTO_TCP))
	if port := r.coordinator.Port(); port != 0 {
		coordinator = append(coordinator, equal(transport(2*d.far, 2), binary.BigEndian.AppendUint16(nil, port)...)...)
	}
	return []rule{
		equal(meta(d.device), binary.NativeEndian.AppendUint16(nil, unix.ARPHRD_LOOPBACK)...),
		host(d, r.own), // a machine receives its own multicast
		coordinator,
		protocol(unix.IPPROTO_IGMP),
		append(protocol(unix.IPPROTO_ICMPV6), transport(0, 1), &expr.Cmp{Op: expr.CmpOpGte, Register: 1, Data: []byte{afterEcho}}),
	}
}

// countCuts returns rules that count a large packet once for each part after its first.
func (r ruleset) countCuts(d direction, c segmentation) (rules []rule) {
	for length := r.mtu; length < math.MaxUint16; length += r.mtu - c.headers {
		rules = append(rules, slices.Concat(longerThan(length), count(c.name(d))))
	}
	return rules
}

func count(counter string) rule {
	return rule{&expr.Objref{Type: int(nftables.ObjTypeCounter), Name: counter}}
}

func longerThan(length uint32) rule {
	return rule{
		meta(expr.MetaKeyLEN),
		&expr.Byteorder{SourceRegister: 1, DestRegister: 1, Op: expr.ByteorderHton, Len: 4, Size: 4},
		&expr.Cmp{Op: expr.CmpOpGt, Register: 1, Data: binary.BigEndian.AppendUint32(nil, length)},
	}
}

// host returns the condition that the other machine has an address.
func host(d direction, addr netip.Addr) rule {
	version, source, size := byte(unix.NFPROTO_IPV4), uint32(12), uint32(4)
	if addr = addr.Unmap(); addr.Is6() {
		version, source, size = unix.NFPROTO_IPV6, 8, 16
	}
	load := &expr.Payload{DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: source + d.far*size, Len: size}
	return slices.Concat(family(version), equal(load, addr.AsSlice()...))
}

func family(want byte) rule   { return equal(meta(expr.MetaKeyNFPROTO), want) }
func protocol(want byte) rule { return equal(meta(expr.MetaKeyL4PROTO), want) }

func equal(load expr.Any, want ...byte) rule {
	return rule{load, &expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: want}}
}

func meta(key expr.MetaKey) expr.Any { return &expr.Meta{Key: key, Register: 1} }

func transport(offset, size uint32) expr.Any {
	return &expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: offset, Len: size}
}
