package measure

import "peerlab.example/peerlab/internal/record"

// Dropped returns a sample with the value Never (infinite delay) for each message that was lost.
// sent, arrived and drops are the events of sending, receiving and dropping messages. Their Text is
// the ID of the message, and the Remote of a drop is the intended receiver.
//
// A drop counts only if no copy of the message has arrived there, and if the receiver is one of
// s.Peers and was up from the sending to the drop. Each message counts once for each receiver.
func Dropped(s Scope, run *record.Run, sent, arrived, drops []Mark) (lost []record.Sample) {
	if len(drops) == 0 {
		return nil
	}
	// settled has an entry for each message that has arrived at a peer, or was already counted as
	// lost.
	byID, settled := group(withText(since(sent, s.Since)), textOf), group(arrived, peerKeyOf)
	chosen, lives := setOf(s.Peers), livesOf(run)
	for _, drop := range drops {
		starts, key := byID[drop.Text], peerKey{drop.Remote, drop.Text}
		if len(starts) > 0 && settled[key] == nil && chosen[key.peer] && lives.upThroughout(key.peer, starts[0].At, drop.At) {
			lost, settled[key] = append(lost, neverEnded(starts[0], key.peer, drop.At)), starts
		}
	}
	return lost
}
