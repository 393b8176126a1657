package agent

import (
	"encoding/json"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/network"
)

// WithLinks lets the coordinator give the peer the links of the run. set returns the addresses of the
// sockets that the links do not affect.
func WithLinks(set func(network.Links) (unaffected []string)) Option {
	return func(a *agent) { a.setLinks = set }
}

// takeLinks answers Run.links. It has no result if the peer cannot make links.
func (a *agent) takeLinks(text string) command.Outcome {
	var links network.Links
	if err := json.Unmarshal([]byte(text), &links); err != nil || a.setLinks == nil {
		return command.Outcome{Err: err}
	}
	result, err := json.Marshal(map[string][]string{"unaffected": a.setLinks(links)})
	return command.Outcome{JSON: string(result), Err: err}
}
