package supervisor

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"time"
)

// This file lets programs reach the other peers by their names.

const hostsFile = "/etc/hosts"

// keepHosts adds names to /etc/hosts, and keeps them there until the run is over. addresses has the
// IP address of each name.
func (m *machine) keepHosts(addresses map[string]string) error {
	lines := []byte("\n")
	for _, name := range slices.Sorted(maps.Keys(addresses)) {
		lines = fmt.Appendln(lines, addresses[name], name)
	}
	if err := addHosts(lines); err != nil {
		return fmt.Errorf("add the peers' host names: %w", err)
	}
	m.processes.Go(func() {
		for { // kubelet writes the file anew whenever a container of the pod starts
			select {
			case <-m.closing:
				return
			case <-time.After(100 * time.Millisecond):
				_ = addHosts(lines) // the next round tries again
			}
		}
	})
	return nil
}

// hasHost reports whether the hosts file maps a name to an address.
func hasHost(address, name string) bool {
	text, _ := os.ReadFile(hostsFile) // keepHosts reports the error
	for line := range strings.Lines(string(text)) {
		if f := strings.Fields(line); slices.Contains(f, name) && f[0] == address {
			return true
		}
	}
	return false
}

// addHosts appends lines to the hosts file, unless it has them.
func addHosts(lines []byte) error {
	if text, _ := os.ReadFile(hostsFile); bytes.Contains(text, lines) {
		return nil
	}
	file, err := os.OpenFile(hostsFile, os.O_APPEND|os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = file.Write(lines)
	return errors.Join(err, file.Close())
}

// withoutProxy returns no_proxy and NO_PROXY with some hosts added, or nil if no proxy is set. A
// proxy cannot reach the peers, and the docker command gives each container the proxies of its
// configuration.
func withoutProxy(hosts []string) (env []string) {
	hasProxy := slices.ContainsFunc([]string{"http_proxy", "https_proxy", "all_proxy"}, func(name string) bool {
		return os.Getenv(name)+os.Getenv(strings.ToUpper(name)) != ""
	})
	if !hasProxy {
		return nil
	}
	direct := strings.Join(slices.Compact(slices.Sorted(slices.Values(hosts))), ",")
	for _, pair := range [][2]string{{"no_proxy", "NO_PROXY"}, {"NO_PROXY", "no_proxy"}} {
		name, otherSpelling := pair[0], pair[1]
		before := cmp.Or(os.Getenv(name), os.Getenv(otherSpelling))
		if before == "*" { // all hosts bypass the proxy already
			continue
		}
		value := strings.TrimPrefix(before+","+direct, ",")
		env = append(env, name+"="+value)
	}
	return env
}

// otherAddresses returns the other addresses of the network interface that has the address host,
// such as those for IPv6.
func otherAddresses(host string) (others []string) {
	links, _ := net.Interfaces() // none after an error
	for _, link := range links {
		var all []string
		addrs, _ := link.Addrs()
		for _, a := range addrs {
			if p, err := netip.ParsePrefix(a.String()); err == nil && !p.Addr().IsLoopback() {
				all = append(all, p.Addr().String())
			}
		}
		if at := slices.Index(all, host); at >= 0 {
			return slices.Delete(all, at, at+1)
		}
	}
	return nil
}
