package compose

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// maxStem leaves room for a prefix and a number in the name of a peer.
const maxStem = 40

// namePeers gives each service its peers. The name of a peer is also its own host name, so
// "hostname" wins over the name of the service.
func (c *converter) namePeers() {
	for _, s := range c.services() {
		c.hosts[strings.ToLower(s.name)] = s
	}
	for _, s := range c.services() {
		for i := range s.replicas() {
			name := c.peerName(s, i+1)
			s.peers, c.hosts[strings.ToLower(name)] = append(s.peers, name), s
		}
	}
}

func (c *converter) peerName(s *service, replica int) string {
	isFree := func(name string) bool {
		owner := c.hosts[strings.ToLower(name)]
		isTaken := owner != nil && owner != s || slices.Contains(s.peers, name) || name == healthGroup
		return words.ValidName(name) && words.NewNames().WhyReserved(name) == "" && !isTaken
	}
	name := s.name
	if s.replicas() > 1 {
		name = fmt.Sprintf("%s-%d", s.name, replica)
	} else if isFree(s.Hostname) {
		name = s.Hostname
	}
	stem := strings.ReplaceAll(s.name[:min(len(s.name), maxStem)], ".", "-")
	for n := 1; !isFree(name); n++ {
		name = fmt.Sprintf("service-%s-%d", stem, n)
	}
	return name
}

// hostNames returns all names under which other services reach one.
func (p *project) hostNames(s *service) []string {
	names := []string{s.name, s.Hostname, s.ContainerName}
	for _, network := range s.Networks {
		names = append(names, network.Aliases...)
	}
	for _, other := range p.Services {
		for _, link := range other.Links {
			if alias, ok := strings.CutPrefix(link, s.name+":"); ok {
				names = append(names, alias)
			}
		}
	}
	names = phrase.Each(names, strings.ToLower)
	slices.Sort(names)
	return phrase.Without(slices.Compact(names), []string{""})
}

// aliases gives the first peer of the service its further host names.
func (b *block) aliases() {
	s, peer := b.service, b.service.peers[0]
	var aliases []string
	for _, name := range phrase.Without(b.hostNames(s), phrase.Each(s.peers, strings.ToLower)) {
		if owner := b.hosts[name]; owner != nil && owner != s {
			b.reject("sharing the host name %s with %s", name, owner.name)
			continue
		}
		aliases, b.hosts[name] = append(aliases, quote(name)), s
	}
	if len(aliases) > 0 {
		b.line("alias", aliases...)
	}
	switch {
	case len(s.peers) > 1:
		b.comment("its host names reach only %s, and not all replicas", peer)
	case peer != s.name:
		b.comment("its peer is named %s", peer)
	}
	if s.Hostname != "" && s.Hostname != peer {
		b.comment("its own host name is that of its peer, not %s", s.Hostname)
	}
	for _, key := range []string{"hostname", "container_name"} {
		b.noteShown(key, fmt.Sprint(s.keys[key]), b.written.setting(s, key))
	}
}

// networks notes where it matters that all peers are in one network.
func (b *block) networks() {
	own := sortedKeys(b.service.Networks)
	for _, name := range own {
		if b.Networks[name].External {
			b.note("the external network %s has only the services of this file; add any other that it needs", name)
		}
	}
	var separated []string
	for _, other := range b.services() {
		if other.name > b.service.name && len(phrase.Only(sortedKeys(other.Networks), own)) == 0 {
			separated = append(separated, other.name)
		}
	}
	if len(separated) > 0 {
		b.comment("can reach %s, because all peers share one network", phrase.List(separated))
	}
}

// nowhere replaces "host-gateway", which would be the user's computer. RFC 5737 reserves this
// address. The name must still resolve, or a proxy that mentions it would not start.
const nowhere = "203.0.113.1"

// extraHosts gives each name of extra_hosts one address, and prefers IPv4.
func (b *block) extraHosts() {
	addresses := map[string]string{}
	for _, entry := range b.service.ExtraHosts {
		if !strings.Contains(entry, "=") { // an older Compose prints NAME:IP
			entry = strings.Replace(entry, ":", "=", 1)
		}
		name, ip, _ := strings.Cut(strings.ToLower(entry), "=")
		b.noteShown("the address of "+name, ip, b.written.setting(b.service, "extra_hosts"))
		if old := addresses[name]; old == "" || strings.Contains(old, ":") {
			addresses[name] = strings.Replace(ip, "host-gateway", nowhere, 1)
		}
	}
	delete(addresses, "localhost") // Docker's own entry comes first
	for _, name := range sortedKeys(addresses) {
		b.line("host", quote(name), quote(addresses[name]))
		if ip, _ := netip.ParseAddr(addresses[name]); !ip.IsLoopback() && !ip.IsUnspecified() {
			b.note("%s is outside the test; if the service needs a server there, use another service instead", name)
		}
	}
}
