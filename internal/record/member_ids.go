package record

import (
	"cmp"
	"fmt"
	"regexp"
	"time"
)

// memberID matches a peer's ID: a UUID with membership, and name@ip:port without.
var memberID = regexp.MustCompile(`[\w.-]+@(?:[\d.]+|\[[\w:]+\]):\d+|[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}`)

// idReplacer returns a function that replaces the IDs of members in a text with their names, which
// are easier to read. A peer can get a new ID when it restarts. The ID that the peer p1 has at the
// given moment becomes p1, and its earlier ones become p1#1, p1#2 and so on. So different IDs stay
// different.
func (r *Run) idReplacer(moment time.Duration) func(string) string {
	ids, names := map[string][]string{}, map[string]string{}
	for _, e := range r.Events {
		peer, id := e.GetJoined().GetPeer(), e.GetJoined().GetId()
		if id == "" || peer != e.GetNode() || e.At > moment {
			continue
		}
		if n := len(ids[peer]); n > 0 {
			names[ids[peer][n-1]] = fmt.Sprint(peer, "#", n)
		}
		ids[peer], names[id] = append(ids[peer], id), peer
	}
	return func(text string) string {
		return memberID.ReplaceAllStringFunc(text, func(id string) string { return cmp.Or(names[id], id) })
	}
}
