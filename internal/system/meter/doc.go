// Package meter counts the IP packets of a network namespace, in a table of nftables. It talks netlink,
// so it needs no tools. The process needs Linux and NET_ADMIN.
//
//	m, err := meter.Start(own, coordinator)
//	…
//	defer m.Close()
//	traffic, err := m.Read()
//
// A packet is sent when it leaves its socket, whatever happens to it later. It is received when it has
// passed all queues and faults. Loopback does not count, nor do ARP, IGMP and their kin of IPv6.
//
// The kernel may handle many packets as one, and cut them only at the device. Such a packet counts as
// the packets of full size that its data needs.
package meter
