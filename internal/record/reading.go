package record

import "time"

// Reading is the state of a peer that a rule of a suite has sampled, such as the answer to a
// command. It holds until the next reading of the same subject at that peer.
type Reading struct {
	// Subject is what was read, such as "chord state" or "metric leader". Rules that ask the same share
	// their readings.
	Subject string        `json:"subject"`
	Peer    string        `json:"peer"`
	At      time.Duration `json:"at_ns"`
	// Value is compact JSON. If it is empty, Lack has the reason, such as "it was killed" or the
	// error of a command.
	Value string `json:"value,omitempty"`
	Lack  string `json:"lack,omitempty"`
	// Unread is how long before At the state was last sampled, if that was long ago. The change
	// happened at an unknown time in between.
	Unread time.Duration `json:"unread_ns,omitempty"`
}

// Watch is a period during which a rule was sampling a subject. At other times, a state may have
// changed unseen.
type Watch struct {
	Subject string        `json:"subject"`
	From    time.Duration `json:"from_ns"`
	To      time.Duration `json:"to_ns"`
}
