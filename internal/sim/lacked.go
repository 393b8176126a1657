package sim

import (
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// LackedCall is a system call that has failed at a peer, because the engine does not have it.
type LackedCall struct{ Peer, Call string }

// addLacked adds a gap for each system call. Call it only for a failed run, because many programs try a call
// and can do without it.
func addLacked(book *record.Book, lacked []LackedCall) {
	const peersShown = 5
	const text = "%s called %s, which fails with ENOSYS on native machines; if the program needs it, use --runner process or netns"
	var calls []string
	peers := map[string][]string{}
	for _, l := range lacked {
		if peers[l.Call] == nil {
			calls = append(calls, l.Call)
		}
		peers[l.Call] = append(peers[l.Call], l.Peer)
	}
	for _, call := range calls {
		gap := record.Unsupported.At(peers[call], text, phrase.JoinFirst(peers[call], peersShown, ", "), call)
		book.Write(record.Change{Gap: new(gap.About(call))})
	}
}
