// Package kernel shapes the link and injects the network faults of one peer in its network
// namespace, for package netns and for containers. It talks netlink to Linux, so it needs
// NET_ADMIN, but no tools.
//
// All peers get the same links and faults, and each applies its part of them:
//
//	sender:   uplink → latency
//	receiver: partitions and loss → duplicates → limits of faults and downlink
//
// So a sender notices no drops, unless Routes takes its route away. Multicast meets the faults of each
// receiver, including the latency. A bootstrap service outside of the lab injects no faults, so the
// peer injects those of both directions.
//
// Filters, which are programs of classic BPF, choose the packets. The kernel replaces each filter in
// one step. Packets wait in trees of htb classes, whose leaves are netem queues if they delay. A
// class stays when its fault ends, so no change loses waiting packets. Each direction has its tree
// on a device of the type ifb. That device gets a copy of each UDP packet, because the original
// would take up the buffer of the sender's socket while it waits.
//
//	peers := map[string]netip.AddrPort{
//		"alice":           netip.MustParseAddrPort("10.0.0.3:0"),
//		"bob":             netip.MustParseAddrPort("10.0.0.4:0"),
//		network.Bootstrap: netip.MustParseAddrPort("10.0.0.1:7700"),
//	}
//	var device kernel.Device
//	err := device.Set("alice", peers, network.Links{}, []network.Fault{{Kind: network.Loss, Percent: 10}})
package kernel
