package rule

import (
	"slices"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
)

// comparabilityLog records which answers or events of a rule could be compared, so that the verdict
// can warn about the others. For example, "> 100" cannot compare the answer "250ms". A round is one
// sample of each peer. A named rule is a function or a jq expression over the answers of all peers.
type comparabilityLog struct {
	expect.ComparabilityLog
	// latestOnly is set if the verdict is based on the last round alone.
	latestOnly bool
	// answered is set once any peer has answered. unseen lists the fields that the rule's jq
	// expression reads, but that no answer has had so far.
	answered bool
	unseen   []string
}

// addRound records the samples of a round. If a named rule evaluates them together, one truncated
// answer makes the whole round uncomparable.
func (f *comparabilityLog) addRound(samples []expect.Sample, together bool) {
	if f.latestOnly {
		f.ComparabilityLog = expect.ComparabilityLog{}
	}
	spoiled := together && slices.ContainsFunc(samples, func(s expect.Sample) bool { return s.Fit == expect.Unfit })
	for _, s := range samples {
		switch {
		case together && s.Fit == expect.Lacking: // an empty answer is valid input for a named rule
		case !spoiled || s.Fit == expect.Unfit:
			f.Add(s.Peer, s.Fit, s.Seen)
		}
		f.answered = f.answered || hasAnswered(s)
		f.unseen = slices.DeleteFunc(f.unseen, func(name string) bool {
			return s.HasField(name) || name == s.Peer && hasAnswered(s) // the input of jq has a field for each peer
		})
	}
}

// addWarnings adds warnings about values that could not be compared. A field that is missing from
// every answer may be optional, so it only gets a warning.
func (f *comparabilityLog) addWarnings(v *record.Verdict) {
	if f.Amend(v); f.answered && len(f.unseen) > 0 {
		fields := phrase.Each(f.unseen, record.Quoted)
		v.Warnings = append(v.Warnings, record.Uncompared.At(nil, "the expression reads %s, which is missing from every answer; jq treats that as null, so check the spelling", shortList(fields)))
	}
}
