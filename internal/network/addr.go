package network

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"
	"syscall"
)

// CheckAddr returns an error unless addr is host:port with a number as the port.
func CheckAddr(addr string) error {
	host, port, err := net.SplitHostPort(addr)
	if err != nil || strings.Contains(host, " ") {
		switch ip, ipErr := netip.ParseAddr(strings.Trim(addr, "[]")); {
		case ipErr == nil && ip.Is6():
			return fmt.Errorf("%q is not host:port; an IPv6 address needs brackets and a port, as in [::1]:7700", addr)
		case addr != "" && strings.Trim(addr, "0123456789") == "":
			return fmt.Errorf("%q is not host:port; add the host, as in 127.0.0.1:%s", addr, addr)
		case addr != "" && !strings.ContainsAny(addr, ":/ "):
			return fmt.Errorf("%q is not host:port; add the port, as in %s:7700", addr, addr)
		}
		return fmt.Errorf("%q is not host:port, such as 127.0.0.1:7700 or [::1]:7700", addr)
	}
	if _, err := strconv.ParseUint(port, 10, 16); err != nil {
		return fmt.Errorf("%q is not host:port; the port must be a number from 0 to 65535", addr)
	}
	return nil
}

// withLoopback replaces 127.0.0.1 and localhost by ::1 on a machine that has no other loopback
// address, so that all defaults and examples work there.
func withLoopback(addr string) string {
	host, port, err := net.SplitHostPort(addr)
	if err != nil || host != "127.0.0.1" && host != "localhost" {
		return addr
	}
	onlyIPv6 := lacksAddress("127.0.0.1") && !lacksAddress("::1")
	if !onlyIPv6 {
		return addr
	}
	return net.JoinHostPort("::1", port)
}

// Loopback returns 127.0.0.1, or ::1 on a machine that has no other loopback address.
func Loopback() string { return HostOf(withLoopback("127.0.0.1:0")) }

// lacksAddress reports whether this machine, or the network namespace of this thread, has no such address.
func lacksAddress(ip string) bool {
	c, err := net.ListenUDP("udp", &net.UDPAddr{IP: net.ParseIP(ip)})
	if err == nil {
		_ = c.Close()
	}
	return isErrno(err, syscall.EADDRNOTAVAIL) || isErrno(err, syscall.EAFNOSUPPORT)
}

// HostOf returns the host of host:port, or "" for anything else.
func HostOf(addr string) string {
	host, _, _ := net.SplitHostPort(addr)
	return host
}

// ResolveHosts replaces host names by IP addresses in the values of a peer's flags --listen,
// --gossip and --advertise, because members exchange IP addresses. It does not change invalid
// addresses: peer.New reports them. If resolver is nil, the system's resolver answers.
func ResolveHosts(ctx context.Context, resolver *net.Resolver, listen, gossip, advertise *string) error {
	resolveAddr := func(flag string, addr *string) error {
		if CheckAddr(*addr) != nil {
			return nil
		}
		host, port, _ := net.SplitHostPort(*addr)
		err := resolveHost(ctx, resolver, flag, &host)
		*addr = net.JoinHostPort(host, port)
		return err
	}
	return errors.Join(
		resolveAddr("--listen", listen),
		resolveAddr("--gossip", gossip),
		resolveHost(ctx, resolver, "--advertise", advertise),
	)
}

func resolveHost(ctx context.Context, resolver *net.Resolver, flag string, host *string) error {
	if *host == "" || net.ParseIP(*host) != nil || strings.ContainsAny(*host, ":%") {
		return nil // an IP address, or an invalid host
	}
	found, err := resolver.LookupNetIP(ctx, "ip4", *host)
	if err != nil {
		found, err = resolver.LookupNetIP(ctx, "ip6", *host)
	}
	if err != nil {
		return fmt.Errorf("%s: no IP address found for %q; give the address itself", flag, *host)
	}
	ip := found[0].Unmap()
	if ip.IsLoopback() && *host != "localhost" {
		return fmt.Errorf("%s: %q is %s here, which other machines cannot reach; give an address of this machine that they can reach, or localhost", flag, *host, ip)
	}
	*host = ip.String()
	return nil
}
