package sim

import (
	"context"
	"errors"

	"peerlab.example/peerlab/internal/record"
)

// repeat runs a spec with processes, after it has aborted with slots. A guest in a slot has no stacks of
// its own to show, and may have taken the worker down with the end of the record.
func (p *Pool) repeat(ctx context.Context, spec Spec, receiver *Receiver, first *BrokenError) (map[string]string, *Ended, error) {
	spec.Processes = true
	receiver.rewind()
	logs, end, err := p.attempt(ctx, &spec, receiver)
	_, aborted := errors.AsType[*BrokenError](err)
	mayHaveComputed := first.Cause == EndlessLoop || first.Cause == Unresponsive // see loopAfter
	switch {
	case aborted || ctx.Err() != nil:
	case receiver.behind(): // the runs differ, so only the first one fits the record
		return nil, &Ended{}, first
	case err == nil && !mayHaveComputed && receiver.book.Run().OK():
		const text = "the simulation aborted (%s), but its repetition passed; " +
			"unless this computer ran out of memory, that is a bug in peerlab, so please report it"
		receiver.book.Write(record.Change{Gap: new(record.Unconfirmed.At(nil, text, first.Why).About(record.OwnFault))})
	}
	return logs, end, err
}
