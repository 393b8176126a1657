package record

import (
	"cmp"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// Evidence is the part of a run on which the explanation of a failure is based.
type Evidence struct {
	Operations []Operation `json:"operations,omitempty"`
	// Messages has the IDs of messages.
	Messages []string `json:"messages,omitempty"`
	// Events prove the failure.
	Events []Event `json:"events,omitempty"`
	// Peers are those whose states have broken a rule.
	Peers []string `json:"peers,omitempty"`
	// Subject names the state that the rule has sampled, such as "metric leader".
	Subject string `json:"subject,omitempty"`
	// Asked lists the peers that the rule covers. The sampled states of other peers may be out of
	// date.
	Asked []string `json:"asked,omitempty"`
	// Described is set if the text of the failure already shows the latest of these states in full.
	Described bool `json:"-"`
	// Value is the lost or repeated value of a set, for which the logs are searched. Such values
	// begin at a million, so they do not match ports or the parts of a date.
	Value string `json:"-"`
	// Loss is set if an acknowledged value is gone.
	Loss *Loss `json:"loss,omitempty"`
}

// Evidence returns the operations and events of the violation, and the messages of these events.
func (v Violation) Evidence() *Evidence {
	out := &Evidence{Operations: v.Operations, Events: v.Proof}
	for _, e := range v.Proof {
		m := cmp.Or(e.GetSent(), e.GetMessage(), e.GetDropped())
		if m != nil && !slices.Contains(out.Messages, m.GetId()) {
			out.Messages = append(out.Messages, m.GetId())
		}
	}
	return out
}

// Involved returns the peers that appear in the evidence, possibly with duplicates. e may be nil.
func (e *Evidence) Involved() []string {
	if e == nil {
		return nil
	}
	asked := phrase.Each(e.Operations, func(o Operation) string { return o.Peer })
	return slices.Concat(e.Peers, phrase.Each(e.Events, Event.GetNode), asked)
}

// Complete returns the earliest time at which the operations prove the failure, or 0 if there are
// no operations. e may be nil.
func (e *Evidence) Complete() (at time.Duration) {
	if e == nil {
		return 0
	}
	for _, o := range e.Operations {
		// A failed or unanswered operation proves nothing by its end, so only its start counts.
		if at = max(at, o.Start); o.Passed() {
			at = max(at, o.End)
		}
	}
	return at
}

// ConditionSpan is a time during which the condition of a rule was true at a peer. For an event, From and To are
// the same.
type ConditionSpan struct {
	// Line is the line of the rule, and Text its condition, such as "metric leader = 1".
	Line int           `json:"line"`
	Text string        `json:"text"`
	Peer string        `json:"peer"`
	From time.Duration `json:"from_ns"`
	To   time.Duration `json:"to_ns"`
}
