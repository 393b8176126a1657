package sim

import (
	"encoding/json"
	"io"
	"sync"

	"peerlab.example/peerlab/internal/record"
)

// WriteRun is the sending side of a simulation's output, which a Receiver parses. It calls run,
// which must run a suite, pass each change of the record to follow, and return the logs of the
// peers. WriteRun writes each change to out, and finally the logs and the error.
func WriteRun(out io.Writer, run func(follow func(record.Change)) (map[string]string, error)) error {
	var writing sync.Mutex
	logs, err := run(func(c record.Change) {
		writing.Lock()
		defer writing.Unlock()
		WriteChange(out, c)
	})
	end := &runResult{Logs: logs}
	if err != nil {
		end.Err = err.Error()
	}
	return json.NewEncoder(out).Encode(outputLine{End: end})
}

// WriteChange writes one change of the record. Call it before WriteRun has written the result.
// It ignores errors, because a host that stops reading also ends the simulation.
func WriteChange(out io.Writer, c record.Change) {
	if c.Event != nil {
		if b, err := encodeEvent(c.Event); err == nil {
			_, _ = out.Write(b)
			return
		}
	}
	_ = json.NewEncoder(out).Encode(outputLine{Change: &c})
}
