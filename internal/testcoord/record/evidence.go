package record

import "time"

// Evidence is the part of a run on which the explanation of a failure rests.
type Evidence struct {
	Operations []Operation `json:"operations,omitempty"`
	// Messages has the IDs of messages.
	Messages []string `json:"messages,omitempty"`
}

// Truth is a time during which the condition of a rule was true at a peer. For an event, From and To are
// the same.
type Truth struct {
	// Line is the line of the rule, and Text its condition, such as "metric leader = 1".
	Line int           `json:"line"`
	Text string        `json:"text"`
	Peer string        `json:"peer"`
	From time.Duration `json:"from_ns"`
	To   time.Duration `json:"to_ns"`
}
