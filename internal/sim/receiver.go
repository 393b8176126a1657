package sim

import (
	"errors"
	"fmt"
	"time"

	"peerlab.example/peerlab/internal/record"
)

// Receiver is an io.Writer that takes the output of WriteRun, and adds its changes to a book.
type Receiver struct {
	seed   uint64 // for errors
	book   *record.Book
	add    func(record.Change)
	result *runResult // nil until the last line

	fromFlags bool // see Spec.FromFlags

	// position is how far the output of the current attempt has been read.
	position outputPosition
	// firstAttemptEnd is set only while a seed is run a second time, with a real process for each
	// guest (see Pool.run). It becomes zero when the second attempt reaches the same position. If
	// the attempts differ, it never does.
	firstAttemptEnd outputPosition
}

// outputPosition identifies a point in a run by its number of lines, and a checksum of their times.
type outputPosition struct {
	lines int
	sum   time.Duration
}

func (p *outputPosition) advance(l outputLine) {
	const factor = 31
	p.lines++
	switch c := l.Change; {
	case c == nil:
	case c.Event != nil:
		p.sum = p.sum*factor + c.Event.At
	case c.Step != nil:
		p.sum = p.sum*factor + c.Step.Start + c.Step.Duration
	}
}

// rewind prepares for a rerun of the same seed. The receiver skips the lines that the book has
// already. If the rerun differs, it skips all lines, because a mix of two runs could hide a
// failure.
func (r *Receiver) rewind() { r.position, r.firstAttemptEnd = outputPosition{}, r.position }

// behind reports whether a repeated run has not reached the end of the first one.
func (r *Receiver) behind() bool { return r.firstAttemptEnd != outputPosition{} }

// NewReceiver returns a Receiver for the simulation of a seed.
func NewReceiver(seed uint64, book *record.Book) *Receiver {
	return &Receiver{seed: seed, book: book, add: AddTo(book)}
}

// Write takes complete lines.
func (r *Receiver) Write(lines []byte) (int, error) {
	for rest := lines; len(rest) > 0; {
		l, after, err := cutLine(rest)
		if err != nil {
			return 0, fmt.Errorf("the simulation wrote an invalid line: %w", err)
		}
		r.position.advance(l)
		switch {
		case r.position == r.firstAttemptEnd: // the last line that the book already has
			r.firstAttemptEnd = outputPosition{}
		case l.Change != nil && !r.behind():
			explainDisk(r.book, *l.Change)
			r.add(*l.Change)
		}
		r.result, rest = l.End, after
	}
	return len(lines), nil
}

// explainDisk adds to a failure what power losses took before it. The coordinator does not know that.
// A check may fail at one peer because of another's disk, but a problem, such as a crash, has its
// own peers.
func explainDisk(book *record.Book, c record.Change) {
	switch {
	case c.Problem != nil:
		c.Problem.Disk = book.Run().LostAndRead(c.Problem.Explanation, c.Problem.Peers)
	case c.Step != nil && c.Step.Status == record.Failed:
		c.Step.Disk = book.Run().LostAndRead(c.Step.Explanation, nil)
	case c.Invariant != nil && !c.Invariant.OK:
		c.Invariant.Disk = book.Run().LostAndRead(c.Invariant.Explanation, nil)
	}
}

// Result returns the logs of the peers and the error of the run, after the simulation has ended.
// The error is an AbortError if it ended before its run was complete.
func (r *Receiver) Result(end *TaskResult) (logs map[string]string, err error) {
	logs, err = r.outcome(end)
	r.addObservations(end, err)
	return logs, err
}

// addObservations adds the worker's own observations to the record of a run that has ended with
// err: the real files that programs have read and, if the run failed, the files (Hidden) and system
// calls (Lacked) that they needed and did not get.
func (r *Receiver) addObservations(end *TaskResult, err error) {
	if len(end.RealFiles) > 0 {
		r.book.Write(record.Change{RealFiles: end.RealFiles})
	}
	if len(end.Lacked)+len(end.Hidden) > 0 && (err != nil || !r.book.Run().OK()) {
		reportMissing(r.book, end, r.fromFlags)
	}
}

// outcome combines the worker's report (end) with the run's own last line (r.result).
func (r *Receiver) outcome(end *TaskResult) (logs map[string]string, err error) {
	switch {
	case end.Err != "":
		return nil, errors.New(end.Err)
	case end.Sanitizer != nil:
		return nil, end.Sanitizer.abortError(r.seed)
	case end.Stalled:
		return nil, NoProgress(r.seed, Hang{Why: end.Stderr})
	case end.Failed || r.result == nil:
		return nil, abortErrorOf(r.seed, end.Failed, end.Stderr)
	case r.result.Err != "":
		return r.result.Logs, errors.New(r.result.Err)
	}
	return r.result.Logs, nil
}
