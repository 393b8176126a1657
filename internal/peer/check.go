package peer

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"peerlab.example/peerlab/internal/daemon"
)

// maxName is the length of the longest name, in bytes. memberlist has only 512 bytes for the name
// and the other data that a member announces.
const maxName = 64

func checkName(name string) error {
	if name == "" {
		return errors.New("a name is missing: --name alice")
	}
	return daemon.Blame(checkSpelling(name), daemon.SettingName)
}

func checkSpelling(name string) error {
	switch {
	case len(name) > maxName:
		return fmt.Errorf("name %q has %d bytes; the limit is %d", name[:16]+"…", len(name), maxName)
	case !utf8.ValidString(name):
		return fmt.Errorf("name %q is not valid UTF-8", name)
	case strings.ContainsFunc(name, func(r rune) bool { return unicode.IsControl(r) || unicode.IsSpace(r) }),
		strings.ContainsAny(name, `"',$|<>`), strings.HasPrefix(name, "-"), strings.HasPrefix(name, "#"):
		return fmt.Errorf("name %q: spaces, control characters, quotes and any of , $ | < > are not allowed, "+
			"and it must not begin with - or #", name)
	}
	return nil
}

var validWord = regexp.MustCompile(`^[a-zA-Z0-9._-]+$`)

// checkWord returns an error if the name of a group or of a service is not valid. The bootstrap
// service has the same rule.
func checkWord(kind, name string) error {
	if len(name) > 64 || !validWord.MatchString(name) {
		return fmt.Errorf("%s %q: 1 to 64 letters, digits, dots, dashes and underscores are allowed", kind, name)
	}
	return nil
}

// checkAddresses returns an error if the peer may not listen on an address, or if other members
// would learn an address at which it does not listen.
func (c Config) checkAddresses(s *daemon.Security) error {
	listen, gossip := boundIP(c.Listen), boundIP(c.Gossip)
	addrs := []struct {
		flag, addr string
		ip         netip.Addr
	}{{"--listen", c.Listen, listen}, {"--gossip", c.Gossip, gossip}}
	for _, a := range addrs {
		if err := s.CheckBind(a.flag, a.addr); err != nil {
			return err
		}
		if !a.ip.IsValid() || a.ip.Zone() != "" { // a zone means nothing on another machine
			return fmt.Errorf("%s %s: must be an IP address without a zone, and a port, such as 192.0.2.7:0", a.flag, a.addr)
		}
	}
	if c.Advertise == "" {
		switch {
		case gossip.IsUnspecified():
			return fmt.Errorf("--gossip %s means all addresses of this machine: add --advertise with the address that other members should use", c.Gossip)
		case listen.IsLoopback() && !gossip.IsLoopback():
			return fmt.Errorf("--gossip %s is for other machines, but they could not reach gRPC at --listen %s: add --listen %s",
				c.Gossip, c.Listen, withHost(c.Listen, gossip))
		}
		return nil
	}
	advertised, err := netip.ParseAddr(c.Advertise)
	if err != nil || advertised.IsUnspecified() || advertised.Zone() != "" {
		return fmt.Errorf("--advertise %s: must be one IP address without a port, such as 192.0.2.7", c.Advertise)
	}
	for _, a := range addrs {
		if !a.ip.IsUnspecified() && a.ip != advertised.Unmap() {
			return fmt.Errorf("--advertise %s: members would not reach this peer there, because %s is %s: add %s %s",
				c.Advertise, a.flag, a.addr, a.flag, withHost(a.addr, netip.IPv4Unspecified()))
		}
	}
	return nil
}

// boundIP returns the IP address in a listen address. It returns 0.0.0.0 if there is no host, and
// the zero Addr if the host is a name.
func boundIP(addr string) netip.Addr {
	host, _, _ := net.SplitHostPort(addr)
	if host == "" {
		return netip.IPv4Unspecified()
	}
	ip, _ := netip.ParseAddr(host)
	return ip.Unmap()
}

func withHost(addr string, ip netip.Addr) string {
	_, port, _ := net.SplitHostPort(addr)
	return net.JoinHostPort(ip.String(), port)
}

// RPCAddr returns the gRPC address that other machines use. It is known after Start. If gRPC
// listens on all addresses, RPCAddr has the IP address that members use for gossip.
func (p *Peer) RPCAddr() string {
	if !boundIP(p.Addr()).IsUnspecified() {
		return p.Addr()
	}
	host := boundIP(p.Gossip())
	if p.cfg.Advertise != "" {
		host = netip.MustParseAddr(p.cfg.Advertise) // New has checked it
	}
	return withHost(p.Addr(), host)
}

// hintAboutLoopback returns a hint if one of addrs is a loopback address, but the address of the
// bootstrap service is not. The member with the loopback address may run on another machine, where
// this peer cannot reach it.
func (p *Peer) hintAboutLoopback(addrs []string) string {
	local := func(addr string) bool { return boundIP(addr).IsLoopback() }
	if p.cfg.BootstrapAddr == "" || local(p.cfg.BootstrapAddr) || !slices.ContainsFunc(addrs, local) {
		return ""
	}
	return "; if that member runs on another machine, start it there with --listen and --gossip and an address that others can reach"
}
