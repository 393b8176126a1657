package dial

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
	"sync"
)

// dnsPrefix begins a value of --bootstrap that names members in DNS.
const dnsPrefix = "dns:"

// dnsSource finds members in DNS.
type dnsSource struct {
	name string
	port string // empty for SRV records, which have ports of their own
	dns  *net.Resolver
}

// parseDNS reads dns:NAME:PORT, for all A and AAAA records of a name, or dns:_SERVICE._PROTO.NAME, for
// SRV records. A nil resolver means the one of the system.
func parseDNS(spec string, dns *net.Resolver) (*dnsSource, error) {
	rest := strings.TrimPrefix(spec, dnsPrefix)
	if strings.ContainsAny(rest, ", /") {
		return nil, fmt.Errorf("%q: write dns:NAME:PORT or dns:_SERVICE._tcp.NAME, without further addresses", spec)
	}
	if dns == nil {
		dns = net.DefaultResolver
	}
	if strings.HasPrefix(rest, "_") {
		_, afterService, _ := strings.Cut(rest, ".")
		protocol, domain, _ := strings.Cut(afterService, ".")
		hasPort := strings.Contains(rest, ":")
		if !strings.HasPrefix(protocol, "_") || domain == "" || hasPort {
			return nil, fmt.Errorf("%q: SRV records have names such as dns:_gossip._tcp.shop.example, without a port", spec)
		}
		return &dnsSource{name: rest, dns: dns}, checkName(spec, rest)
	}
	name, port, err := net.SplitHostPort(rest)
	portNumber, portErr := strconv.ParseUint(port, 10, 16)
	if err != nil || name == "" || portErr != nil || portNumber == 0 {
		return nil, fmt.Errorf("%q: name the host and the gossip port of its members, such as dns:shop.example:7946", spec)
	}
	// Members compare addresses as text, so the port must have no leading zeros.
	return &dnsSource{name: name, port: strings.TrimLeft(port, "0"), dns: dns}, checkName(spec, name)
}

var validName = regexp.MustCompile(`^([\w-]{1,63}\.)*[\w-]{1,63}\.?$`)

// checkName rejects a name that DNS cannot have. The resolver would only report that it has no
// records, and the peer would stay alone.
func checkName(spec, name string) error {
	const longest = 253
	if _, err := netip.ParseAddr(name); err == nil {
		return nil
	}
	if validName.MatchString(name) && len(strings.TrimSuffix(name, ".")) <= longest {
		return nil
	}
	return fmt.Errorf("%q: a name in DNS has at most %d characters, with 1 to 63 letters, digits, dashes or underscores between dots",
		spec, longest)
}

// lookup calls found for each gossip address that DNS has now, as soon as it arrives. It sends all
// queries concurrently, so that an unanswered one does not use up the time of the others. A name
// without records is no error, because the first peer of a group may start before DNS lists it.
func (r *dnsSource) lookup(ctx context.Context, found func(addr string)) error {
	if r.port != "" {
		return r.lookupHost(ctx, r.name, r.port, found)
	}
	_, targets, err := r.dns.LookupSRV(ctx, "", "", r.name)
	errs := make([]error, len(targets))
	var asking sync.WaitGroup
	for i, t := range targets {
		asking.Go(func() { errs[i] = r.lookupHost(ctx, t.Target, strconv.Itoa(int(t.Port)), found) })
	}
	asking.Wait()
	return cmp.Or(unlessMissing(err), cmp.Or(errs...))
}

// lookupHost asks for A and AAAA records separately. Asked for both, the resolver returns neither
// until both have arrived.
func (r *dnsSource) lookupHost(ctx context.Context, host, port string, found func(addr string)) error {
	ask := func(family string) error {
		ips, err := r.dns.LookupNetIP(ctx, family, host)
		for _, ip := range ips {
			found(net.JoinHostPort(ip.Unmap().String(), port))
		}
		return err
	}
	v6 := make(chan error)
	go func() { v6 <- ask("ip6") }()
	err4, err6 := ask("ip4"), <-v6
	if err4 != nil {
		// Ignore err6, because some servers never answer for AAAA, even if the name does not exist.
		return unlessMissing(err4)
	}
	return unlessMissing(err6)
}

// unlessMissing returns nil if err only says that there are no such records. The resolver returns
// an AddrError for an IP address, or a name in the hosts file, of the other family.
func unlessMissing(err error) error {
	if e, ok := errors.AsType[*net.DNSError](err); ok && e.IsNotFound {
		return nil
	}
	if _, ok := errors.AsType[*net.AddrError](err); ok {
		return nil
	}
	return err
}
