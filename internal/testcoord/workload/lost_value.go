package workload

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// lostValueTrace tells the story of one value that a set workload has lost, for the report of the
// failure: who acknowledged it, who returned it, and who lacks it in the end. Of the embedded
// fields, add is the request that added the value, known the first operation that confirmed it, and
// absent a read that lacks it.
type lostValueTrace struct {
	trackedValue
	have, lack []string // the peers whose latest read had the value, and those whose did not
	forgot     string   // a peer that lacks the value and had it before, or ""
	behind     []string // the peers that lack values, if replication lag explains all of them
	lines      []traceLine
	evidence   record.Evidence
}

type traceLine struct {
	at   time.Duration
	text string
}

// traceLostValue begins the trace of a lost value. The latest reads of the peers show who has it in
// the end.
func (h *history) traceLostValue(v trackedValue, peers []string) *lostValueTrace {
	s := &lostValueTrace{trackedValue: v}
	s.addEvidence(v.add)
	var forgotten *operation // the latest read that had the value, at a peer that now lacks it
	for _, id := range peers {
		switch latest, with := h.values.readers[id].latest, h.values.lastWith(id, v); {
		case latest == nil:
		case latest == with:
			s.have = append(s.have, id)
		default:
			s.lack = append(s.lack, id)
			if s.addEvidence(latest); with != nil {
				forgotten = later(forgotten, with)
			}
		}
	}
	name := "it"
	if h.Commands != nil {
		name = strconv.Quote(v.add.Line)
	}
	if v.add.Passed() {
		s.addLine(v.known.End, "%s acknowledged %s", v.add.Peer, name)
	} else {
		s.addLine(v.add.Start, "%s did not acknowledge %s", v.add.Peer, name)
		s.addLine(v.known.End, "%s returned it", v.known.Peer)
		s.addEvidence(v.known)
	}
	if forgotten != nil {
		s.addLine(forgotten.Start, "%s still had the value, and lost it later", forgotten.Peer)
		s.forgot = forgotten.Peer
		s.addEvidence(forgotten)
	}
	if !h.maelstromMode {
		s.evidence.Loss = &record.Loss{From: v.add.Start, To: h.missedSince(v, s.lack)}
	}
	return s
}

// missedSince returns a time by which all of the peers had lost the value. For each peer, that is
// the end of its first read after the value was last seen there, or after it was confirmed.
func (h *history) missedSince(v trackedValue, peers []string) (at time.Duration) {
	for _, peer := range peers {
		seen := later(h.values.lastWith(peer, v), v.known)
		misses := func(o *operation) bool { return o.Peer == peer && o.isRead() && o.Passed() && o.startSeq > seen.endSeq }
		if i := slices.IndexFunc(h.ops, misses); i >= 0 {
			at = max(at, h.ops[i].End)
		}
	}
	return max(at, v.known.End)
}

// laggingPeers returns the peers that lack some values, if replication lag explains all of them.
// That is so if another peer has each value, and the lagging peers have neither returned it before
// nor have a newer one. Otherwise, it returns nil. reads are the successful final reads.
func (h *history) laggingPeers(missing []trackedValue, reads []*operation) (peers []string) {
	has := func(o *operation, v trackedValue) bool { return h.values.lastWith(o.Peer, v) == o }
	for _, v := range missing {
		if !slices.ContainsFunc(reads, func(o *operation) bool { return has(o, v) }) {
			return nil
		}
	}
	for _, o := range reads {
		newest := -1 // the start of the latest write that the peer has
		for _, v := range h.values.all {
			if has(o, v) {
				newest = v.add.startSeq
			}
		}
		lacked := slices.DeleteFunc(slices.Clone(missing), func(v trackedValue) bool { return has(o, v) })
		gone := func(v trackedValue) bool { return h.values.lastWith(o.Peer, v) != nil || v.known.endSeq < newest }
		if slices.ContainsFunc(lacked, gone) {
			return nil
		}
		if len(lacked) > 0 {
			peers = append(peers, o.Peer)
		}
	}
	return peers
}

func (s *lostValueTrace) addLine(at time.Duration, format string, args ...any) {
	s.lines = append(s.lines, traceLine{at, fmt.Sprintf(format, args...)})
}

// addEvidence adds an operation to the evidence.
func (s *lostValueTrace) addEvidence(o *operation) {
	if !slices.Contains(s.evidence.Operations, o.Operation) {
		s.evidence.Operations = append(s.evidence.Operations, o.Operation)
	}
}

// verdict completes the trace, which is about the first lost value, and returns the failure.
func (s *lostValueTrace) verdict(help string, lost []trackedValue, all int) record.Verdict {
	have, lack := cmp.Or(strings.Join(s.have, " "), "nobody"), strings.Join(s.lack, " ")
	s.addLine(s.absent.Start, "%s had the value; %s did not", have, lack)
	s.addEvidence(s.absent)
	const shown = 10 * time.Millisecond // lines that show the same time keep their order
	slices.SortStableFunc(s.lines, func(a, b traceLine) int { return cmp.Compare(a.at.Round(shown), b.at.Round(shown)) })
	details := []string{fmt.Sprintf("value %d", s.number)}
	for _, l := range s.lines {
		details = append(details, fmt.Sprintf("%7.2fs  %s", l.at.Seconds(), l.text))
	}
	if len(lost) > 1 {
		others := "also lost:"
		if s.behind != nil {
			others = "also missing:"
		}
		for _, v := range lost[1:min(len(lost), 6)] {
			others += fmt.Sprint(" ", v.number)
		}
		details = append(details, others)
	}
	found := failedVerdict(lostValues, help, details, "%d of %d values were lost", len(lost), all)
	if s.behind != nil {
		found = failedVerdict(replicaBehind, help, details, "%d of %d values have not reached %s", len(lost), all, phrase.Ranges(s.behind))
	}
	found.At, found.Evidence = s.absent.End, &s.evidence
	return found
}
