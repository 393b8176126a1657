package record

import (
	"crypto/sha256"
	"fmt"
	"io"
	"regexp"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
)

// Checksum identifies what happened in a simulated run: its steps, verdicts, operations and events,
// with their exact times. It does not depend on the suite's path, its line numbers, or the options
// for output. mask replaces any other text that must not count, and may be nil.
func (r *Run) Checksum(mask func(string) string) string {
	if r.FullChecksum != "" {
		return r.FullChecksum
	}
	if mask == nil {
		mask = func(text string) string { return text }
	}
	sum := sha256.New()
	w := checksumWriter{sum, mask}
	var end time.Duration
	for _, s := range r.Steps {
		w.add(s.Start, s.Duration, s.Status, mask(s.Text))
		end = max(end, s.Start+s.Duration)
	}
	for _, p := range r.Problems {
		w.add(p.At, p.Peers)
		end = max(end, p.At)
	}
	for _, i := range r.Invariants {
		w.add(mask(i.Text), i.OK)
	}
	for _, o := range r.Operations {
		w.add(o.Start, o.End, o.Peer, mask(o.Line), mask(o.Difference), w.stable(o.Err))
		if o.Result != nil {
			w.add(mask(*o.Result))
		}
	}
	for _, e := range r.Events {
		if e.At <= end { // a search often skips the graceful shutdown that follows
			w.addEvent(e)
		}
	}
	return fmt.Sprintf("%.4x", sum.Sum(nil))
}

// checksumWriter writes the parts of a run to a hash.
type checksumWriter struct {
	hash io.Writer
	mask func(string) string
}

func (w checksumWriter) add(values ...any) { _, _ = fmt.Fprintln(w.hash, values...) } // a hash never fails

func (w checksumWriter) addEvent(e Event) {
	switch line, command := e.GetLogLine(), e.GetCommand(); {
	case line != nil:
		w.add(e.At, e.GetNode(), line.GetLevel(), w.stable(line.GetText()))
	case command != nil:
		w.add(e.At, e.GetNode(), w.mask(command.GetLine()), w.stable(command.GetError()))
	default:
		data, _ := proto.MarshalOptions{Deterministic: true}.Marshal(e.Event) // its peer has encoded it before
		w.add(e.At, w.mask(string(data)))
	}
}

// buildDetail matches a memory address, or a position in Go source.
var buildDetail = regexp.MustCompile(`0x[0-9a-f]+|\S+\.go:\d+`)

// stable returns a log line or an error without the parts of stack traces that differ between two
// builds of the same code.
func (w checksumWriter) stable(text string) string {
	text = w.mask(text)
	if !strings.Contains(text, "0x") && !strings.Contains(text, ".go:") { // much faster than the pattern
		return text
	}
	return buildDetail.ReplaceAllString(text, "")
}
