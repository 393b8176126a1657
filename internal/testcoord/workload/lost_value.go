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
	have, lack []string      // the peers whose latest read had the value, and those whose did not
	forgot     string        // a peer that lacks the value and had it before, or ""
	behind     []string      // the result of laggingPeers, which the workload fills in
	recovery   time.Duration // how long the final reads waited for the value; 0 omits that
	lines      []traceLine
	evidence   record.Evidence
}

type traceLine struct {
	at   time.Duration
	text string
}

// valueHistory sorts the lines about a value by time, and formats them.
func valueHistory(number int, lines []traceLine) []string {
	const resolution = 10 * time.Millisecond // lines that show the same time keep their order
	slices.SortStableFunc(lines, func(a, b traceLine) int { return cmp.Compare(a.at.Round(resolution), b.at.Round(resolution)) })
	details := []string{fmt.Sprintf("value %d", number)}
	for _, l := range lines {
		details = append(details, fmt.Sprintf("%7.2fs  %s", l.at.Seconds(), l.text))
	}
	return details
}

// traceLostValue begins the trace of a lost value. The latest reads of the peers show who has it in
// the end.
func (h *history) traceLostValue(v trackedValue, peers []string) *lostValueTrace {
	t := &lostValueTrace{trackedValue: v}
	t.addEvidence(v.add)
	var forgotten *operation // the latest read that had the value, at a peer that now lacks it
	for _, id := range peers {
		switch latest, lastWithValue := h.values.readers[id].latest, h.values.lastReadWith(id, v); {
		case latest == nil:
		case latest == lastWithValue:
			t.have = append(t.have, id)
		default:
			t.lack = append(t.lack, id)
			t.addEvidence(latest)
			if lastWithValue != nil {
				forgotten = later(forgotten, lastWithValue)
			}
		}
	}
	name := "it"
	if h.Commands != nil { // the workload sends commands, and not Maelstrom messages
		name = strconv.Quote(v.add.Line)
	}
	if v.add.Passed() {
		t.addLine(v.known.End, "%s acknowledged %s", v.add.Peer, name)
	} else {
		t.addLine(v.add.Start, "%s did not acknowledge %s", v.add.Peer, name)
		t.addLine(v.known.End, "%s returned it", v.known.Peer)
		t.addEvidence(v.known)
	}
	loss := &record.Loss{From: v.add.Start, To: h.missedSince(v, t.lack)}
	if forgotten != nil {
		t.forgot = forgotten.Peer
		loss = &record.Loss{From: forgotten.Start, To: h.missedSince(v, []string{t.forgot}), Seen: true}
		t.addLine(loss.From, "%s still had the value, but no longer at %.2fs", t.forgot, loss.To.Seconds())
		t.addEvidence(forgotten)
	}
	t.evidence.Loss, t.evidence.Value = loss, strconv.Itoa(v.number)
	return t
}

// missedSince returns a time by which all of the peers had lost the value. For each peer, that is
// the end of its first read after the value was last seen there, or after it was confirmed.
func (h *history) missedSince(v trackedValue, peers []string) (at time.Duration) {
	for _, peer := range peers {
		seen := later(h.values.lastReadWith(peer, v), v.known)
		misses := func(o *operation) bool { return o.Peer == peer && o.isRead() && o.Passed() && o.startSeq > seen.endSeq }
		if i := slices.IndexFunc(h.ops, misses); i >= 0 {
			at = max(at, h.ops[i].End)
		} else { // its latest read overlapped the one that had the value
			at = max(at, h.values.readers[peer].latest.End)
		}
	}
	return max(at, v.known.End)
}

// laggingPeers returns the peers that lack some values, if replication lag explains all of them.
// That is so if another peer has each value, and the lagging peers have neither returned it before
// nor have a newer one. Otherwise, it returns nil. reads are the successful final reads.
func (h *history) laggingPeers(missing []trackedValue, reads []*operation) (peers []string) {
	has := h.values.readHas
	for _, v := range missing {
		if !slices.ContainsFunc(reads, func(o *operation) bool { return has(o, v) }) {
			return nil
		}
	}
	for _, o := range reads {
		newestSeq := -1 // startSeq of the latest add that the peer has; values.all is in that order
		for _, v := range h.values.all {
			if has(o, v) {
				newestSeq = v.add.startSeq
			}
		}
		lacked := slices.DeleteFunc(slices.Clone(missing), func(v trackedValue) bool { return has(o, v) })
		notLag := func(v trackedValue) bool {
			hadItBefore := h.values.lastReadWith(o.Peer, v) != nil
			return hadItBefore || v.known.endSeq < newestSeq // or the peer has a newer value
		}
		if slices.ContainsFunc(lacked, notLag) {
			return nil
		}
		if len(lacked) > 0 {
			peers = append(peers, o.Peer)
		}
	}
	return peers
}

func (t *lostValueTrace) addLine(at time.Duration, format string, args ...any) {
	t.lines = append(t.lines, traceLine{at, fmt.Sprintf(format, args...)})
}

// addEvidence adds an operation to the evidence.
func (t *lostValueTrace) addEvidence(o *operation) {
	if !slices.Contains(t.evidence.Operations, o.Operation) {
		t.evidence.Operations = append(t.evidence.Operations, o.Operation)
	}
}

// verdict completes the trace, which is about the first lost value, and returns the failure.
func (t *lostValueTrace) verdict(help string, lost []trackedValue, total int) record.Verdict {
	have, lack := strings.Join(t.have, " "), strings.Join(t.lack, " ")
	waited := ""
	if t.recovery > 0 && t.forgot == "" { // the value may only be late
		waited = fmt.Sprintf(`, after a wait of %s (the "recovery" setting)`, t.recovery)
	}
	if have == "" {
		t.addLine(t.absent.Start, "%s did not have the value%s", lack, waited)
	} else {
		t.addLine(t.absent.Start, "%s had the value; %s did not%s", have, lack, waited)
	}
	t.addEvidence(t.absent)
	details := valueHistory(t.number, t.lines)
	if len(lost) > 1 {
		others := "also lost:"
		if t.behind != nil {
			others = "also missing:"
		}
		for _, v := range lost[1:min(len(lost), 6)] {
			others += fmt.Sprint(" ", v.number)
		}
		details = append(details, others)
	}
	found := failedVerdict(lostValues, help, details, "%d of %d values were lost", len(lost), total)
	if t.behind != nil {
		found = failedVerdict(replicaBehind, help, details,
			"%d of %d values have not reached %s", len(lost), total, phrase.Ranges(t.behind))
	}
	found.At, found.Evidence = t.absent.End, &t.evidence
	return found
}
