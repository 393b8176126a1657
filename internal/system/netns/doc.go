// Package netns runs peers in Linux network namespaces. Each peer has its own network stack and
// address. Package kernel shapes the links and injects the faults between peers. Without
// namespaces, package network simulates them. Tests compare the two, to check that package network
// behaves like a real network. Enter lets ordinary users run a lab.
//
// A run has a namespace with a bridge, called the hub, and a namespace for each peer. A
// link (veth) connects each peer to the bridge. The machine's own namespace gets no link, address,
// route or rule, so a lab cannot disturb it:
//
//	hub:    br0 10.213.0.1 ─┬─ p1 ──── eth0 10.213.0.2  :bootstrap
//	                        ├─ p2 ──── eth0 10.213.0.3  :alice
//	                        └─ p3 ──── eth0 10.213.0.4  :bob
//
// AddRouters puts a further namespace between a peer and the bridge, in which nftables does NAT.
// ruleset.nft has its rules.
//
// The coordinator and the bootstrap service run in the same process as the lab. The coordinator's
// sockets are in the hub (HubNetwork), and the service's sockets are in its namespace (Network).
//
//	lab, err := netns.New([]string{"alice", "bob"}, log)
//	…
//	defer lab.Close()
//	err = lab.Start(ctx)
//	…
//	cmd, err := lab.Command("alice", exec.Command("peerlab", "peer", …))
//	…
//	err = lab.Set(ctx, []network.Fault{{Kind: network.Partition, Groups: [][]string{{"alice"}, {"bob"}}}})
//
// The package builds the lab with the commands ip and nft, instead of a netlink library. So
// users can repeat each step by hand, and errors have the kernel's own words.
package netns
