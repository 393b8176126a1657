// Package kernel makes the network faults of one peer in the network namespace of its pod or
// container. It talks netlink to the Linux kernel, so the image needs no tools. The process needs
// root and NET_ADMIN.
//
// All peers get the same rules, and each makes its part of them:
//
//   - The receiver drops packets for partitions and loss (nftables), so senders notice nothing.
//   - The sender limits the bandwidth (htb), and delays and reorders packets (netem).
//   - The receiver duplicates packets (netem). Since Linux 6.16, a netem queue that duplicates
//     allows no other one on its device.
//
// The bootstrap service makes no faults, so the peer makes those of both directions. Only outgoing
// packets can wait in a queue, so incoming ones take a detour through a device of the type ifb.
//
//	peers := map[string]netip.AddrPort{
//		"alice":           netip.MustParseAddrPort("10.0.0.3:0"),
//		"bob":             netip.MustParseAddrPort("10.0.0.4:0"),
//		network.Bootstrap: netip.MustParseAddrPort("10.0.0.1:7700"),
//	}
//	err := kernel.Set("alice", peers, network.Links{}, []network.Rule{{Kind: network.Loss, Percent: 10}})
package kernel
