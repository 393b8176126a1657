package runner

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"

	"peerlab.example/peerlab/internal/lib/atomicfile"
	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/lab"
)

// Output receives the output of a process. It keeps the last lines, and may also save all of it in
// a file.
type Output struct {
	crew.OutputTail
	copy   io.Writer   // the command's own log, which also gets the output; may be nil
	log    *os.File    // nil if the output is not saved
	failed func(error) // called with the first error of log
	once   sync.Once
}

// OpenOutput returns the output for a process of a peer. If the job has a directory for logs, the
// output of the peer's main program is also appended to PEER.log there, but not that of client
// commands. Call Close after the last write.
func OpenOutput(j *lab.Job, peer string, c crew.Command) (*Output, error) {
	if j.Logs == "" || c.Role == crew.Client {
		return &Output{copy: c.Log}, nil
	}
	log, err := os.OpenFile(filepath.Join(j.Logs, peer+".log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, fmt.Errorf("log of %s: %w", peer, err)
	}
	return &Output{copy: c.Log, log: log, failed: func(err error) {
		j.Log.Error().Err(atomicfile.Reason(err)).Str("peer", peer).Str("folder", j.Logs).
			Msg("cannot write the log of a peer; some of its lines are lost")
	}}, nil
}

// Write never fails.
func (o *Output) Write(b []byte) (int, error) {
	if o.log != nil {
		if _, err := o.log.Write(b); err != nil { // a full disk must not stop the peer
			o.once.Do(func() { o.failed(err) })
		}
	}
	if o.copy != nil {
		_, _ = o.copy.Write(b) // cannot fail
	}
	return o.OutputTail.Write(b)
}

// Close closes the saved log.
func (o *Output) Close() {
	if o.log != nil {
		_ = o.log.Close()
	}
}
