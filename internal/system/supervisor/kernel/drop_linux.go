package kernel

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"net/netip"
	"os"
	"slices"
	"time"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/system/netns/flow"
)

const dropModules = "the module nf_tables, with the family inet"

// beforeFragments is a priority before the kernel joins fragments, so that each one can be lost.
const beforeFragments = -450

// setDrops replaces the table peerlab in one transaction. Without shapes, it removes the table.
func setDrops(s shapes) error {
	none := len(s.sent)+len(s.received) == 0
	c, tables, err := dialTables()
	if none && slices.ContainsFunc(withoutTables, func(e error) bool { return errors.Is(err, e) }) {
		return nil
	}
	if err != nil {
		return explain(err, dropModules)
	}
	table := &nftables.Table{Name: "peerlab", Family: nftables.TableFamilyINet}
	if slices.ContainsFunc(tables, func(t *nftables.Table) bool { return t.Name == table.Name }) {
		c.DelTable(table)
	}
	if !none {
		addTable(c, table, s)
	}
	return flush(c)
}

// withoutTables are the errors of a process that cannot have made a table.
var withoutTables = []error{os.ErrPermission, unix.EPROTONOSUPPORT, unix.EOPNOTSUPP, unix.EINVAL}

// probeDrops adds and removes a table for a flow in one transaction, so no packet meets it.
func probeDrops(f flow.Flow) error {
	c, _, err := dialTables()
	if err != nil {
		return explain(err, dropModules)
	}
	table := &nftables.Table{Name: "peerlab-probe", Family: nftables.TableFamilyINet}
	addTable(c, table, shapes{received: probeShapes(f)})
	c.DelTable(table)
	return flush(c)
}

// dialTables returns a connection to nftables, and the tables for both IPv4 and IPv6.
func dialTables() (c *nftables.Conn, tables []*nftables.Table, err error) {
	c, err = nftables.New(nftables.WithSockOptions(func(c *netlink.Conn) error {
		// A transaction and its answers must fit into the buffers. If the kernel refuses all of it,
		// the library waits for answers that never come.
		const size = 16 << 20
		return errors.Join(c.SetReadBuffer(size), c.SetWriteBuffer(size), c.SetDeadline(time.Now().Add(time.Minute)))
	}))
	if err == nil {
		tables, err = c.ListTablesOfFamily(nftables.TableFamilyINet)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("list tables: %w", err)
	}
	return c, tables, nil
}

func flush(c *nftables.Conn) error {
	if err := c.Flush(); err != nil {
		return explain(fmt.Errorf("drop packets: %w", err), dropModules)
	}
	return nil
}

func addTable(c *nftables.Conn, table *nftables.Table, s shapes) {
	c.AddTable(table)
	addChain := func(name string, hook *nftables.ChainHook, all []shape, sent bool) {
		chain := c.AddChain(&nftables.Chain{
			Name: name, Table: table, Type: nftables.ChainTypeFilter,
			Hooknum: hook, Priority: nftables.ChainPriorityRef(beforeFragments),
		})
		for _, s := range all {
			for _, m := range s.matches {
				for _, verdict := range verdicts(s.flow) {
					c.AddRule(&nftables.Rule{Table: table, Chain: chain, Exprs: append(m.exprs(s.host, sent), verdict...)})
				}
			}
		}
	}
	addChain("received", nftables.ChainHookPrerouting, s.received, false)
	addChain("sent", nftables.ChainHookOutput, s.sent, true)
}

// verdicts returns the ends of the rules for a flow. The last one keeps later shapes from applying.
func verdicts(f flow.Flow) [][]expr.Any {
	drop, accept := &expr.Verdict{Kind: expr.VerdictDrop}, &expr.Verdict{Kind: expr.VerdictAccept}
	switch {
	case f.Drop:
		return [][]expr.Any{{drop}}
	case f.Loss == 0:
		return [][]expr.Any{{accept}}
	}
	return [][]expr.Any{{
		&expr.Meta{Key: expr.MetaKeyPRANDOM, Register: 1}, // 32 bits; unlike numgen, this needs no module
		&expr.Cmp{Op: expr.CmpOpLte, Register: 1, Data: binary.BigEndian.AppendUint32(nil, uint32(f.Loss*math.MaxUint32))},
		drop,
	}, {accept}}
}

// exprs returns the conditions of a rule for the matching packets to a host, or from it.
func (m match) exprs(host netip.Addr, sent bool) (all []expr.Any) {
	equal := func(load expr.Any, want ...byte) {
		all = append(all, load, &expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: want})
	}
	port := func(offset uint32, want uint16) {
		if want != 0 {
			load := &expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: offset, Len: 2}
			equal(load, binary.BigEndian.AppendUint16(nil, want)...)
		}
	}
	family, size := byte(unix.NFPROTO_IPV4), uint32(4)
	if host.Is6() {
		family, size = unix.NFPROTO_IPV6, 16
	}
	equal(&expr.Meta{Key: expr.MetaKeyNFPROTO, Register: 1}, family)
	address := &expr.Payload{DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: hostOffset(host, sent), Len: size}
	equal(address, host.AsSlice()...)
	if m.protocol != 0 {
		equal(&expr.Meta{Key: expr.MetaKeyL4PROTO, Register: 1}, m.protocol)
	}
	port(0, m.from)
	port(2, m.to)
	return all
}
