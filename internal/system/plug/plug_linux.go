package plug

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"os"
	"time"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

// Out pulls the plug of the machine in this thread's network namespace. It drops all packets from
// the addresses in others, and the TCP segments to them. It fails if the kernel lacks what In needs
// to undo that.
//
// Outgoing UDP is not dropped, because that would make a program's write fail. That does no harm,
// since only TCP keeps sending after its process was killed.
func Out(others []Other) error {
	if err := checkAbort(); err != nil {
		return explain(err, "the module tcp_diag, built with CONFIG_INET_DIAG_DESTROY")
	}
	return replaceTable(func(c *nftables.Conn, table *nftables.Table) {
		c.AddTable(table)
		for name, hook := range map[string]*nftables.ChainHook{"in": nftables.ChainHookInput, "out": nftables.ChainHookOutput} {
			chain := c.AddChain(&nftables.Chain{
				Name: name, Table: table, Type: nftables.ChainTypeFilter, Hooknum: hook, Priority: nftables.ChainPriorityRaw,
			})
			for _, o := range others {
				c.AddRule(&nftables.Rule{Table: table, Chain: chain, Exprs: o.drop(name == "out")})
			}
		}
	})
}

// In plugs the machine in again. First it aborts all connections with the others, while the resets
// are still dropped. Otherwise, the sockets of dead processes would send their last data, and close
// gracefully.
func In(others []Other) error {
	if err := abort(others); err != nil {
		return fmt.Errorf("abort old connections: %w", err)
	}
	return replaceTable(func(*nftables.Conn, *nftables.Table) {})
}

// replaceTable deletes the table and calls add, in one transaction.
func replaceTable(add func(*nftables.Conn, *nftables.Table)) error {
	c, err := nftables.New(nftables.WithSockOptions(func(c *netlink.Conn) error {
		const size = 16 << 20 // a transaction and its answers must fit into the buffers
		return errors.Join(c.SetReadBuffer(size), c.SetWriteBuffer(size), c.SetDeadline(time.Now().Add(time.Minute)))
	}))
	if err == nil {
		_, err = c.ListTablesOfFamily(nftables.TableFamilyINet) // without rights, Flush would wait for its deadline
	}
	if err == nil {
		table := c.AddTable(&nftables.Table{Name: "peerlab-plug", Family: nftables.TableFamilyINet})
		c.DelTable(table) // deleting a missing table would fail, so it was added first
		add(c, table)
		err = c.Flush()
	}
	return explain(err, "the module nf_tables, with the family inet")
}

// explain adds a remedy to an error of the kernel.
func explain(err error, needs string) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, os.ErrPermission):
		return fmt.Errorf("a silent kill needs root and the capability NET_ADMIN: %w", err)
	}
	return fmt.Errorf("a silent kill needs a kernel with %s: %w", needs, err)
}

// equal returns a condition on the value that the expression before it has loaded.
func equal(want ...byte) expr.Any { return &expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: want} }

// drop returns the rule for the packets to o, or from it.
func (o Other) drop(sent bool) []expr.Any {
	family, size, addrAt, portAt := byte(unix.NFPROTO_IPV4), uint32(4), uint32(12), uint32(0)
	if o.Net.Addr().Is6() {
		family, size, addrAt = unix.NFPROTO_IPV6, 16, 8
	}
	if sent { // the destination follows the source
		addrAt, portAt = addrAt+size, 2
	}
	mask := net.CIDRMask(o.Net.Bits(), o.Net.Addr().BitLen())
	rule := []expr.Any{
		&expr.Meta{Key: expr.MetaKeyNFPROTO, Register: 1}, equal(family),
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: addrAt, Len: size},
		&expr.Bitwise{SourceRegister: 1, DestRegister: 1, Len: size, Mask: mask, Xor: make([]byte, size)},
		equal(o.Net.Masked().Addr().AsSlice()...),
	}
	protocol := &expr.Meta{Key: expr.MetaKeyL4PROTO, Register: 1}
	if sent || o.Port != 0 {
		rule = append(rule, protocol, equal(unix.IPPROTO_TCP))
	} else if o.Net.Addr().Is6() { // like ARP, the search for neighbours goes on; otherwise senders get "no route to host"
		rule = append(rule, protocol, &expr.Cmp{Op: expr.CmpOpNeq, Register: 1, Data: []byte{unix.IPPROTO_ICMPV6}})
	}
	if o.Port != 0 {
		port := &expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: portAt, Len: 2}
		rule = append(rule, port, equal(binary.BigEndian.AppendUint16(nil, o.Port)...))
	}
	return append(rule, &expr.Verdict{Kind: expr.VerdictDrop})
}
