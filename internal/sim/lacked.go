package sim

import (
	"slices"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// LackedCall is a machine.Feature that a peer has asked for.
type LackedCall struct{ Peer, Call, Errno string }

// addLacked adds a gap for each call. The latest comes first, because a program often gives up right after
// the one that it needs. Call it only for a failed run, because many programs try a call and can do without it.
func addLacked(book *record.Book, lacked []LackedCall) {
	const peersShown = 5
	const text = "%s called %s, which %s on simulated machines; if the program needs it, use --runner process or netns"
	var calls []LackedCall
	peers := map[string][]string{}
	for _, l := range slices.Backward(lacked) {
		if peers[l.Call] == nil {
			calls = append(calls, l)
		}
		peers[l.Call] = append(peers[l.Call], l.Peer)
	}
	for _, l := range calls {
		result := "is ignored"
		if l.Errno != "" {
			result = "fails with " + l.Errno
		}
		who := slices.Compact(slices.Sorted(slices.Values(peers[l.Call])))
		gap := record.Unsupported.At(who, text, phrase.JoinFirst(who, peersShown, ", "), l.Call, result)
		book.Write(record.Change{Gap: new(gap.About(l.Call))})
	}
}
