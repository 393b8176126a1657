package plug

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"slices"

	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// This file lists and aborts the TCP connections of a network namespace, as "ss --kill" does; see
// sock_diag(7). It builds the requests itself, because the netlink library's SocketDestroy lacks
// IPv6.

// connected are the states of a socket that has something left to send when its process ends.
const connected = 1<<unix.BPF_TCP_ESTABLISHED | 1<<unix.BPF_TCP_CLOSE_WAIT |
	1<<unix.BPF_TCP_FIN_WAIT1 | 1<<unix.BPF_TCP_CLOSING | 1<<unix.BPF_TCP_LAST_ACK

// socket identifies a TCP socket.
type socket struct {
	family uint8
	id     [48]byte // struct inet_diag_sockid
}

// remote returns the address of the other end.
func (s socket) remote() netip.AddrPort {
	const portAt, addrAt = 2, 20 // the offsets of idiag_dport and idiag_dst in id
	addr := netip.AddrFrom16([16]byte(s.id[addrAt:])).Unmap()
	if s.family == unix.AF_INET {
		addr = netip.AddrFrom4([4]byte(s.id[addrAt:]))
	}
	return netip.AddrPortFrom(addr, binary.BigEndian.Uint16(s.id[portAt:]))
}

// request sends a struct inet_diag_req_v2 for sockets in some states, and returns the answers.
func (s socket) request(what, flags int, states uint32) ([][]byte, error) {
	r := nl.NewNetlinkRequest(what, flags)
	r.AddRawData(slices.Concat([]byte{s.family, unix.IPPROTO_TCP, 0, 0}, binary.NativeEndian.AppendUint32(nil, states), s.id[:]))
	return r.Execute(unix.NETLINK_INET_DIAG, 0)
}

// abort ends the connection. The socket may be gone already.
func (s socket) abort() error {
	_, err := s.request(nl.SOCK_DESTROY, unix.NLM_F_ACK, connected)
	if errors.Is(err, unix.ENOENT) || errors.Is(err, unix.ESTALE) {
		return nil
	}
	return err
}

// connections returns the sockets in some states.
func connections(states uint32) (all []socket, err error) {
	for _, family := range []uint8{unix.AF_INET, unix.AF_INET6} {
		answers, err := socket{family: family}.request(nl.SOCK_DIAG_BY_FAMILY, unix.NLM_F_DUMP, states)
		if err != nil {
			return nil, err
		}
		for _, a := range answers { // struct inet_diag_msg
			all = append(all, socket{family, [48]byte(a[4:])})
		}
	}
	return all, nil
}

// abort ends all connections whose remote address one of others selects.
func abort(others []Other) error {
	all, err := connections(connected)
	for _, s := range all {
		to := s.remote()
		selects := func(o Other) bool { return o.Net.Contains(to.Addr()) && (o.Port == 0 || o.Port == to.Port()) }
		if slices.ContainsFunc(others, selects) {
			err = errors.Join(err, s.abort())
		}
	}
	return err
}

// checkAbort returns an error if the kernel cannot abort connections. It tries a socket that does not exist.
func checkAbort() error {
	if _, err := connections(connected); err != nil {
		return err
	}
	return socket{family: unix.AF_INET}.abort()
}

// Established returns the open TCP connections in the namespace of this thread.
func Established() (open []Socket, err error) {
	all, err := connections(1 << unix.BPF_TCP_ESTABLISHED)
	for _, s := range all {
		abort := func() error { return explainReset(s.abort()) }
		open = append(open, Socket{LocalPort: binary.BigEndian.Uint16(s.id[:]), Remote: s.remote(), Abort: abort})
	}
	return open, explainReset(err)
}

// CheckReset returns an error if Socket.Abort cannot work. If this process lacks the rights, the error ends with
// the text of os.ErrPermission.
func CheckReset() error { return explainReset(checkAbort()) }

func explainReset(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, os.ErrPermission):
		return fmt.Errorf("a connection reset needs root and the capability NET_ADMIN: %w", os.ErrPermission)
	}
	return fmt.Errorf("a connection reset needs a kernel with the module tcp_diag, built with CONFIG_INET_DIAG_DESTROY: %w", err)
}
