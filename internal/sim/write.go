package sim

import (
	"encoding/json"
	"io"
	"sync"

	"peerlab.example/peerlab/internal/record"
)

// Guest calls run, and writes its record and its results to out. run runs a suite, passes each
// change of the record to follow, and returns the logs of the peers.
func Guest(out io.Writer, run func(follow func(record.Change)) (map[string]string, error)) error {
	var writing sync.Mutex
	lines := json.NewEncoder(out)
	logs, err := run(func(c record.Change) {
		writing.Lock()
		defer writing.Unlock()
		_ = lines.Encode(lineOf(c)) // ignore errors: a host that stops reading also ends the guest
	})
	end := &ending{Logs: logs}
	if err != nil {
		end.Err = err.Error()
	}
	return lines.Encode(line{End: end})
}

// WriteChange adds a change to the lines of a guest, before the last one.
func WriteChange(out io.Writer, c record.Change) {
	_ = json.NewEncoder(out).Encode(lineOf(c)) // ignore errors, as Guest does
}
