package kernel

import (
	"encoding/binary"
	"math"
	"math/bits"
	"net/netip"
	"slices"

	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"
)

// This file generates the classic BPF programs of the tc filters that inject network faults. A
// program looks at the other host of a packet, and at its kind of traffic (see trafficKind). It
// returns a number: a verdict such as "drop", or the htb class in which the packet waits. For a
// fault such as 10% loss, it chooses at random between two results.

// hostsPerFilter keeps a program below the kernel's limit of 4096 instructions, and its jumps below 256.
const hostsPerFilter = 64

// filterResult is what a program returns for a packet. The zero value means that the packet does not match.
type filterResult struct {
	value uint32
	// buckets is 0, or a power of two. If it is set, a hash of the packet from 0 to buckets-1 is
	// added to value, which spreads flows over that many consecutive classes.
	buckets uint32
	// tcp is set if the hash is that of the connection. Otherwise it is that of the other host, so that
	// its packets stay in order, also with fragments.
	tcp bool
}

// randomChoice splits packets at random. The fraction in share gets the result in some, and the
// other packets get the result in rest.
type randomChoice struct {
	share      float64
	some, rest filterResult
}

// hostEntry has the choices for the packets to a host, or from it. If addr has a port, only TCP with
// that port matches. If addr is invalid, the entry is for broadcasts, and every host matches.
type hostEntry struct {
	addr    netip.AddrPort
	choices [numTrafficKinds]randomChoice
}

// code is a part of a program.
type code = []bpf.Instruction

// ipHeader is the offset at which classic BPF finds the IP header (SKF_NET_OFF), and linkHeader that
// of Ethernet (SKF_LL_OFF).
const ipHeader, linkHeader = 1<<32 - 0x100000, 1<<32 - 0x200000

// golden is the factor of Fibonacci hashing.
const golden = 0x9e3779b1

// bpfProgram generates the classic BPF program of a filter. Like the command tc, it expects IP
// headers without options.
type bpfProgram struct {
	v6, sent bool   // whether it is for IPv6, and for sent packets
	ignored  uint32 // a mask of the address bits that do not identify a host
	miss     uint32 // the return value for packets that do not match
}

// assemble returns the program for some entries.
func (p bpfProgram) assemble(entries []hostEntry) ([]bpf.RawInstruction, error) {
	// Hosts with the same port and choices share their code. groups has each such combination once,
	// without an address, and keys has the hosts that belong to it.
	var groups []hostEntry
	keys := map[hostEntry][]uint32{}
	all := slices.Concat(p.loadHost(), p.loadTrafficKind())
	for _, e := range entries {
		if !e.addr.IsValid() {
			all = append(all, code{bpf.TXA{}}...)
			all = append(all, when(bpf.JumpEqual, uint32(broadcasts), p.choose(e.choices[broadcasts])...)...)
			continue
		}
		group := hostEntry{netip.AddrPortFrom(netip.Addr{}, e.addr.Port()), e.choices}
		if keys[group] == nil {
			groups = append(groups, group)
		}
		keys[group] = append(keys[group], p.key(e.addr.Addr()))
	}
	// For each combination, a list of comparisons jumps to its body if the host's key matches. If
	// none does, the jump that follows them skips the body.
	all = append(all, bpf.LoadScratch{Dst: bpf.RegA})
	for _, group := range groups {
		for i, key := range keys[group] {
			all = append(all, bpf.JumpIf{Val: key, SkipTrue: uint8(len(keys[group]) - i)}) //nolint:gosec // see hostsPerFilter
		}
		body := p.chooseByTrafficKind(group)
		all = append(all, bpf.Jump{Skip: uint32(len(body))}) //nolint:gosec // a length
		all = append(all, body...)
	}
	return bpf.Assemble(append(all, p.ret(filterResult{})...))
}

// when runs some code only if the register A passes a test.
func when(test bpf.JumpTest, value uint32, then ...bpf.Instruction) code {
	return append(code{bpf.JumpIf{Cond: test, Val: value, SkipFalse: uint8(len(then))}}, then...) //nolint:gosec // all are short
}

func load(offset uint32, size int) bpf.Instruction {
	return bpf.LoadAbsolute{Off: ipHeader + offset, Size: size}
}

// offsets returns where the IP header has the protocol, and where its payload begins.
func (p bpfProgram) offsets() (protocol, payload uint32) {
	if p.v6 {
		return 6, 40
	}
	return 9, 20
}

// key returns the 32-bit number by which the program identifies a host: its IPv4 address, or a hash
// of its IPv6 address.
func (p bpfProgram) key(host netip.Addr) (key uint32) {
	for word := range slices.Chunk(host.AsSlice(), 4) {
		key = key*golden + binary.BigEndian.Uint32(word)
	}
	return key &^ p.ignored
}

// loadHost returns code that stores the key of the other host in the first word of scratch memory.
func (p bpfProgram) loadHost() code {
	at, size := uint32(12), uint32(4) // the offset and the length of the source address
	if p.v6 {
		at, size = 8, 16
	}
	if p.sent {
		at += size // the destination follows the source
	}
	c := code{load(at, 4)}
	for i := uint32(4); i < size; i += 4 {
		c = append(c, bpf.ALUOpConstant{Op: bpf.ALUOpMul, Val: golden}, bpf.TAX{}, load(at+i, 4), bpf.ALUOpX{Op: bpf.ALUOpAdd})
	}
	return append(c, bpf.ALUOpConstant{Op: bpf.ALUOpAnd, Val: ^p.ignored}, bpf.StoreScratch{Src: bpf.RegA})
}

// loadTrafficKind stores the kind of traffic of the packet in the register X.
func (p bpfProgram) loadTrafficKind() code {
	is := func(traffic trafficKind) bpf.Instruction {
		return bpf.LoadConstant{Dst: bpf.RegX, Val: uint32(traffic)}
	}
	protocol, payload := p.offsets()
	c := code{is(others), load(protocol, 1)}
	if p.v6 {
		// Like ARP, the discovery of neighbors always passes. Otherwise senders would get "no route to host".
		const solicitation, advertisement = 135, 136
		pass := p.ret(filterResult{})
		icmp := slices.Concat(code{load(payload, 1)}, when(bpf.JumpEqual, solicitation, pass...),
			when(bpf.JumpEqual, advertisement, pass...), code{load(protocol, 1)})
		c = append(c, when(bpf.JumpEqual, unix.IPPROTO_ICMPV6, icmp...)...)
		c = append(c, when(bpf.JumpEqual, unix.IPPROTO_FRAGMENT, load(payload, 1))...) // its header has the protocol
	}
	group := when(bpf.JumpBitsSet, 1, is(broadcasts)) // the multicast bit of the Ethernet address
	udp := slices.Concat(code{is(packets), bpf.LoadAbsolute{Off: linkHeader, Size: 1}}, group, code{load(protocol, 1)})
	gossip := when(bpf.JumpEqual, GossipPort, is(streams))
	tcp := slices.Concat(code{is(rpc), load(payload, 2)}, gossip, code{load(payload+2, 2)}, gossip)
	return slices.Concat(c, when(bpf.JumpEqual, unix.IPPROTO_UDP, udp...), when(bpf.JumpEqual, unix.IPPROTO_TCP, tcp...))
}

// chooseByTrafficKind returns the result for a packet of the entry's host.
func (p bpfProgram) chooseByTrafficKind(e hostEntry) code {
	if port := e.addr.Port(); port != 0 {
		protocol, at := p.offsets()
		if p.sent {
			at += 2 // the destination port follows the source port
		}
		pass := p.ret(filterResult{})
		return slices.Concat(code{load(protocol, 1)}, when(bpf.JumpNotEqual, unix.IPPROTO_TCP, pass...),
			code{load(at, 2)}, when(bpf.JumpNotEqual, uint32(port), pass...), p.choose(e.choices[rpc]))
	}
	c := code{bpf.TXA{}}
	for traffic := range others { // all kinds but others, which is the last
		if e.choices[traffic] != e.choices[others] {
			c = append(c, when(bpf.JumpEqual, uint32(traffic), p.choose(e.choices[traffic])...)...)
		}
	}
	return append(c, p.choose(e.choices[others])...)
}

func (p bpfProgram) choose(c randomChoice) code {
	switch {
	case c.share <= 0:
		return p.ret(c.rest)
	case c.share >= 1:
		return p.ret(c.some)
	}
	some := when(bpf.JumpLessThan, uint32(c.share*math.MaxUint32), p.ret(c.some)...)
	return slices.Concat(code{bpf.LoadExtension{Num: bpf.ExtRand}}, some, p.ret(c.rest))
}

// ret returns code that ends the program with the result r.
func (p bpfProgram) ret(r filterResult) code {
	op := func(op bpf.ALUOp, value uint32) bpf.Instruction { return bpf.ALUOpConstant{Op: op, Val: value} }
	_, payload := p.offsets()
	switch {
	case r.buckets > 0 && !r.tcp: // peers have consecutive addresses, so each gets its own bucket
		return code{bpf.LoadScratch{Dst: bpf.RegA}, op(bpf.ALUOpAnd, r.buckets-1), op(bpf.ALUOpAdd, r.value), bpf.RetA{}}
	case r.buckets > 0: // value + the top bits of (host*golden + both ports) * golden
		return code{
			bpf.LoadScratch{Dst: bpf.RegA}, op(bpf.ALUOpMul, golden), bpf.TAX{}, load(payload, 4), bpf.ALUOpX{Op: bpf.ALUOpAdd},
			op(bpf.ALUOpMul, golden), op(bpf.ALUOpShiftRight, uint32(bits.LeadingZeros32(r.buckets-1))), //nolint:gosec // below 32
			op(bpf.ALUOpAdd, r.value), bpf.RetA{},
		}
	case r.value == 0:
		return code{bpf.RetConstant{Val: p.miss}}
	}
	return code{bpf.RetConstant{Val: r.value}}
}
