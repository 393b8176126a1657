package measure

import (
	"encoding/json"
	"errors"
	"net"
	"net/netip"
	"net/url"
	"strings"
	"unicode"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// To measure an overlay, peerlab asks each peer for its neighbours. Programs print them in many
// forms: as names, IDs, host:port, URLs or multiaddrs. This file splits such an answer into
// entries, and finds the peer that each entry means.

// SplitList returns the entries of a JSON list, or the words of a plain text.
func SplitList(answer string) ([]string, error) {
	var list []json.RawMessage
	if json.Unmarshal([]byte(answer), &list) != nil { // null is an empty list
		if strings.HasPrefix(answer, "{") && json.Valid([]byte(answer)) {
			return nil, errors.New(`the result is an object; select the list with "json PATH": ` + phrase.Shorten(answer))
		}
		return splitText(answer), nil
	}
	entries := make([]string, len(list))
	for i, raw := range list {
		if json.Unmarshal(raw, &entries[i]) != nil {
			return nil, errors.New("the list must contain names or addresses, but contains " + phrase.Shorten(string(raw)))
		}
	}
	return entries, nil
}

// splitText splits a plain text into words. It also accepts lists as programs print them, such as
// [alice bob] and {'alice', 'bob'}.
func splitText(text string) []string {
	if len(text) > 1 && text[0] == '[' && text[len(text)-1] == ']' {
		text = text[1 : len(text)-1] // other brackets belong to IPv6 addresses
	}
	return strings.FieldsFunc(text, func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(`,;|="'(){}`, r) })
}

// Directory finds peers by their names and addresses.
type Directory struct {
	peers map[string]string // by name, ID and host:port
	hosts map[string]string // by host; "" if peers share it
}

// NewDirectory returns a directory of some peers. aliases returns the IDs of a peer, and its addresses as host:port.
func NewDirectory(peers []string, aliases func(peer string) []string) Directory {
	d := Directory{peers: map[string]string{}, hosts: map[string]string{}}
	for _, peer := range peers {
		for _, alias := range aliases(peer) {
			d.add(peer, alias)
		}
	}
	for _, peer := range peers { // names win over aliases, and are host names, too
		d.peers[peer], d.hosts[canonical(peer)] = peer, peer
	}
	return d
}

func (d Directory) add(peer, alias string) {
	host, port, err := net.SplitHostPort(alias)
	switch {
	case alias == "", err == nil && host == "":
		return
	case err != nil:
		d.peers[alias] = peer
		return
	}
	host = canonical(host)
	d.peers[net.JoinHostPort(host, port)] = peer
	if other, taken := d.hosts[host]; taken && other != peer {
		peer = ""
	}
	d.hosts[host] = peer
}

// Find returns the peer that an entry of a list means, or "". The port counts only if peers share the host.
func (d Directory) Find(entry string) string {
	if peer := d.peers[entry]; peer != "" {
		return peer
	}
	host, port := hostAndPort(entry)
	host = canonical(host)
	if peer := d.peers[net.JoinHostPort(host, port)]; peer != "" {
		return peer
	}
	return d.hosts[host]
}

// Spellings returns an entry of a list, its host, and its HOST:PORT.
func Spellings(entry string) []string {
	host, port := hostAndPort(entry)
	return []string{entry, host, net.JoinHostPort(host, port)}
}

// hostAndPort takes a multiaddr, a URL, or "[USER@]HOST[:PORT]". It returns "" for what is missing.
func hostAndPort(entry string) (host, port string) {
	if _, err := netip.ParseAddr(entry); err == nil { // the colons of IPv6 do not begin a port
		return entry, ""
	}
	if strings.HasPrefix(entry, "/ip") || strings.HasPrefix(entry, "/dns") {
		parts := append(strings.Split(entry, "/"), "", "", "") // as in /ip4/10.0.0.1/tcp/4001
		if strings.Contains(entry, "/p2p-circuit") {           // this is the address of a relay
			return "", ""
		}
		return parts[2], parts[4]
	}
	if !strings.Contains(entry, "://") {
		entry = "//" + strings.TrimPrefix(entry, "/") // Java prints /10.0.0.1:80
	}
	u, err := url.Parse(entry)
	if err != nil {
		return "", ""
	}
	return u.Hostname(), u.Port()
}

// canonical returns the one spelling of a host that a Directory uses.
func canonical(host string) string {
	ip, err := netip.ParseAddr(host)
	if err != nil {
		return strings.ToLower(host)
	}
	if host = ip.Unmap().String(); host == "127.0.0.1" || host == "::1" {
		return "localhost"
	}
	return host
}
