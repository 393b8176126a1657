package kernel

import (
	"encoding/binary"
	"math"
	"slices"
	"time"

	socket "github.com/mdlayher/netlink"
	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// This file encodes the netlink requests of Linux traffic control (tc) that inject network faults.
// A "tree" is an htb qdisc, whose classes limit bandwidth, and whose leaves may delay packets with
// netem. Filters are classic BPF programs that drop packets, redirect them, or choose their leaf.

// conn sends requests for traffic control in batches. It does not use vishvananda/netlink's own
// functions, which lack classic BPF and bfifo. They also wait for the answer to each request,
// whereas a bandwidth limit on all links of 200 peers takes 80,000 requests.
type conn struct {
	*socket.Conn
	waiting []socket.Message
}

func dial() (*conn, error) {
	c, err := socket.Dial(unix.NETLINK_ROUTE, nil)
	if err != nil {
		return nil, err
	}
	_ = c.SetOption(socket.CapAcknowledge, true) // without it, errors are only longer
	return &conn{Conn: c}, nil
}

// request adds a request, which flush sends.
func (c *conn) request(kind socket.HeaderType, flags socket.HeaderFlags, to nl.TcMsg, attrs ...*nl.RtAttr) {
	data := slices.Clone(to.Serialize())
	for _, a := range attrs {
		data = append(data, a.Serialize()...)
	}
	c.waiting = append(c.waiting, socket.Message{Header: socket.Header{Type: kind, Flags: socket.Request | flags}, Data: data})
}

// flush sends the requests, and returns the first error. After an error, c is good only for Close.
func (c *conn) flush() error {
	all := c.waiting
	c.waiting = nil
	for batch := range slices.Chunk(all, 64) { // an error for each of them fits into the socket
		batch[len(batch)-1].Header.Flags |= socket.Acknowledge
		if _, err := c.SendMessages(batch); err != nil {
			return err
		}
		if _, err := c.Receive(); err != nil {
			return err
		}
	}
	return nil
}

func target(dev int, parent, handle uint32) nl.TcMsg {
	return nl.TcMsg{Ifindex: int32(dev), Parent: parent, Handle: handle} //nolint:gosec // the kernel's number
}

func kind(name string) *nl.RtAttr { return nl.NewRtAttr(nl.TCA_KIND, nl.ZeroTerminated(name)) }

// encode returns the bytes of a value with a fixed size.
func encode(value any) []byte {
	data, _ := binary.Append(nil, binary.NativeEndian, value)
	return data
}

// addTree adds an empty tree to a device. Packets without a class do not wait.
func (c *conn) addTree(dev int) {
	options := nl.NewRtAttr(nl.TCA_OPTIONS, nil)
	options.AddRtAttr(nl.TCA_HTB_INIT, (&nl.TcHtbGlob{Version: 3, Rate2Quantum: 10}).Serialize())
	options.AddRtAttr(nl.TCA_HTB_DIRECT_QLEN, nl.Uint32Attr(netemQueueLimit))
	const sizeSpec = 1        // TCA_STAB_BASE
	const ethernetHeader = 14 // bytes, which do not count towards a rate
	sizes := nl.NewRtAttr(nl.TCA_STAB, nil)
	sizes.AddRtAttr(sizeSpec, encode([6]int32{1: -ethernetHeader})) // struct tc_sizespec, with only its overhead
	c.request(unix.RTM_NEWQDISC, socket.Create|socket.Excl, target(dev, netlink.HANDLE_ROOT, root), kind("htb"), options, sizes)
}

const (
	mtu = 1500
	// defaultQueueLimit is the number of packets that may wait in a leaf that has no limit in
	// bytes.
	defaultQueueLimit = 1000
	// netemQueueLimit is the same for a leaf that delays. It is enough for one second at 100 MB/s.
	netemQueueLimit = 66_000
	// unlimited is a rate in bytes per second that no peer reaches.
	unlimited = 100e9 / 8
	// burst is for how long an idle class saves up its rate. That makes up for late timers. The kernel
	// counts it in ticks of 64 ns.
	burst = uint32(time.Millisecond / 64)
)

func (c *conn) deleteClass(dev int, id uint32) { c.request(unix.RTM_DELTCLASS, 0, target(dev, 0, id)) }

// setClass adds or changes a class. Only a class at the top has a rate of its own. The others borrow
// from their parents, up to their ceiling.
func (c *conn) setClass(dev int, class *htbClass) {
	const almostNoRate = 1
	ceiling, ownRate := class.want.rate, int64(almostNoRate)
	if ceiling == 0 {
		ceiling = unlimited
	}
	params := nl.TcHtbCopt{Cbuffer: burst, Quantum: mtu}
	if class.parent == root {
		ownRate, params.Buffer = ceiling, burst
	}
	spec := func(rate int64) nl.TcRateSpec {
		return nl.TcRateSpec{Linklayer: nl.LINKLAYER_ETHERNET, Rate: uint32(min(rate, math.MaxUint32))} //nolint:gosec // it fits
	}
	params.Rate, params.Ceil = spec(ownRate), spec(ceiling)
	options := nl.NewRtAttr(nl.TCA_OPTIONS, nil)
	options.AddRtAttr(nl.TCA_HTB_PARMS, params.Serialize())
	options.AddRtAttr(nl.TCA_HTB_RATE64, encode(ownRate))
	options.AddRtAttr(nl.TCA_HTB_CEIL64, encode(ceiling))
	queue := leafQueue(class)
	for i := range max(class.buckets, 1) {
		c.request(unix.RTM_NEWTCLASS, socket.Create, target(dev, class.parent, class.id+i), options)
		if queue != nil && !class.exists {
			c.request(unix.RTM_NEWQDISC, socket.Create|socket.Replace, target(dev, class.id+i, 0), queue...)
		}
	}
}

// leafQueue returns the queue of a class, or nil if the kernel's default of defaultQueueLimit
// packets is right.
func leafQueue(class *htbClass) []*nl.RtAttr {
	switch {
	case class.delay != netemDelay{}:
		const latency64, jitter64 = 10, 11 // TCA_NETEM_…
		options := nl.NewRtAttr(nl.TCA_OPTIONS, (&nl.TcNetemQopt{Limit: netemQueueLimit}).Serialize())
		options.AddRtAttr(latency64, encode(class.delay.latency))
		options.AddRtAttr(jitter64, encode(class.delay.jitter))
		return []*nl.RtAttr{kind("netem"), options}
	case class.want.room > 0: // the fragments of the largest datagram need a little more
		room := uint32(min(class.want.room+mtu, math.MaxUint32))
		return []*nl.RtAttr{kind("bfifo"), nl.NewRtAttr(nl.TCA_OPTIONS, nl.Uint32Attr(room))}
	}
	return nil
}

// The verdicts of filters and actions.
const (
	verdictContinue uint32 = math.MaxUint32 // TC_ACT_UNSPEC
	stolen                 = uint32(netlink.TC_ACT_STOLEN)
	discard                = gotoChain | discardChain
	gotoChain              = 2 << 28 // TC_ACT_GOTO_CHAIN
)

// discardChain is a chain of filters that drops all packets. An action that leads there makes the
// kernel redirect a copy, which belongs to no socket. So a packet that waits does not count against
// its sender's buffer.
const discardChain = 7946

// firstPriority is the priority of the first filter. Filters with the same priority must have the same protocol.
const firstPriority = 7946

// addDiscard adds discardChain for the incoming packets of a device.
func (c *conn) addDiscard(dev int) {
	to := target(dev, netlink.HANDLE_MIN_INGRESS, 1)
	to.Info = netlink.MakeHandle(firstPriority, nl.Swap16(unix.ETH_P_ALL))
	const returnsVerdict = true
	dropAll := []unix.SockFilter{{Code: unix.BPF_RET | unix.BPF_K, K: stolen}}
	options := programOptions(dropAll, len(dropAll), returnsVerdict)
	c.request(unix.RTM_NEWTFILTER, socket.Create, to, kind("bpf"), options, nl.NewRtAttr(nl.TCA_CHAIN, nl.Uint32Attr(discardChain)))
}

// programOptions returns the options of a filter. A direct program returns a verdict, and others a class.
func programOptions(instructions any, length int, direct bool) *nl.RtAttr {
	options := nl.NewRtAttr(nl.TCA_OPTIONS, nil)
	options.AddRtAttr(nl.TCA_BPF_OPS_LEN, nl.Uint16Attr(uint16(length))) //nolint:gosec // see hostsPerFilter
	options.AddRtAttr(nl.TCA_BPF_OPS, encode(instructions))
	if direct {
		options.AddRtAttr(nl.TCA_BPF_FLAGS, nl.Uint32Attr(nl.TCA_BPF_FLAG_ACT_DIRECT))
	}
	return options
}

// setFilter adds or replaces a filter, and sends the request at once. dev is the peer's interface,
// and tree is the device whose queues the filter feeds. ignored masks the bits of an address that
// the filter ignores.
func (c *conn) setFilter(f filter, dev, tree int, ignored uint32, entries []hostEntry) error {
	p := bpfProgram{v6: f.v6, sent: f.sent, ignored: ignored}
	if f.job == drop {
		p.miss = verdictContinue
	}
	instructions, err := p.assemble(entries)
	if err != nil {
		return err
	}
	options := programOptions(instructions, len(instructions), f.job == drop)
	// These jobs send the packet to the tree. The verdict says what then happens to the original.
	verdicts := map[filterJob]uint32{duplicate: verdictContinue, divert: stolen, divertCopy: discard}
	if verdict, redirects := verdicts[f.job]; redirects {
		action := netlink.NewMirredAction(tree)
		action.Action = netlink.TcAct(verdict) //nolint:gosec // verdictContinue is -1
		if err := netlink.EncodeActions(options.AddRtAttr(nl.TCA_BPF_ACT, nil), []netlink.Action{action}); err != nil {
			return err
		}
	}
	c.request(unix.RTM_NEWTFILTER, socket.Create|socket.Replace, f.target(dev, tree), kind("bpf"), options)
	return c.flush()
}

//nolint:gosec // jobs and groups are small
func (f filter) target(dev, tree int) nl.TcMsg {
	to := target(dev, netlink.HANDLE_MIN_INGRESS, uint32(f.group+1))
	if f.job == classify || f.job == postpone { // these are on the tree
		to = target(tree, root, to.Handle)
	} else if f.sent {
		to.Parent = netlink.HANDLE_MIN_EGRESS
	}
	priority, protocol := firstPriority+2*uint16(f.job), uint16(unix.ETH_P_IP)
	if f.v6 {
		priority, protocol = priority+1, unix.ETH_P_IPV6
	}
	to.Info = netlink.MakeHandle(priority, nl.Swap16(protocol))
	return to
}
