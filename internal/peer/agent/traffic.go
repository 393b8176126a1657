package agent

import (
	"encoding/json"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/network"
)

// TrafficQuestion is a pseudo-command with which the coordinator of a test asks a peer for its
// Traffic. No real command can have this name.
const TrafficQuestion = "(traffic)"

// Traffic is what a peer has sent and received since its start.
type Traffic struct {
	network.Traffic
	// Uncounted has the addresses of sockets whose traffic is missing.
	Uncounted []string `json:",omitempty"`
}

// WithTraffic makes the agent answer TrafficQuestion. count returns the peer's counters, and the
// addresses of the sockets that they do not cover.
func WithTraffic(count func() (network.Traffic, []string)) Option {
	return func(a *agent) { a.count = count }
}

func (a *agent) traffic() command.Outcome {
	counts, uncounted := a.count()
	text, err := json.Marshal(Traffic{counts, uncounted})
	return command.Outcome{JSON: string(text), Err: err}
}
