package agent

import (
	"encoding/json"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/network"
)

// WithLinks lets the coordinator of a test tell the peer the links of the run: the latencies and
// bandwidth limits of its network when there are no faults. set applies them to the peer's sockets,
// and returns the addresses of the process's other TCP listeners, which bypass them.
func WithLinks(set func(network.Links) (unaffected []string)) Option {
	return func(a *agent) { a.setLinks = set }
}

// takeLinks applies the links that the coordinator sent as JSON. The outcome has no result if the
// peer cannot apply links.
func (a *agent) takeLinks(text string) command.Outcome {
	var links network.Links
	if err := json.Unmarshal([]byte(text), &links); err != nil || a.setLinks == nil {
		return command.Outcome{Err: err}
	}
	result, err := json.Marshal(map[string][]string{"unaffected": a.setLinks(links)})
	return command.Outcome{JSON: string(result), Err: err}
}
