package compose

import (
	"fmt"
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
		b.note("its host names reach only %s, and not all replicas", peer)
	case peer != s.name:
		b.note("its peer is named %s", peer)
	}
	if s.Hostname != "" && s.Hostname != peer {
		b.note("its own host name is that of its peer, not %s", s.Hostname)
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
			b.note("the external network %s has only the services of this file", name)
		}
	}
	var separated []string
	for _, other := range b.services() {
		if other.name > b.service.name && len(phrase.Only(sortedKeys(other.Networks), own)) == 0 {
			separated = append(separated, other.name)
		}
	}
	if len(separated) > 0 {
		b.note("can reach %s, because all peers share one network", phrase.List(separated))
	}
}
