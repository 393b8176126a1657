package measure

import "peerlab.example/peerlab/internal/record"

// Dropped returns a sample with the value Never for each message that was dropped on its way to a peer that was
// up, unless a copy has arrived. The Remote of a drop is the receiver.
func Dropped(s Scope, run *record.Run, sent, arrived, drops []Mark) (lost []record.Sample) {
	if len(drops) == 0 {
		return nil
	}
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
