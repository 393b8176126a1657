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
		receiver.book.Write(record.Change{Gap: new(SlotsDiffer("the simulation aborted (" + first.Why + "), but its repetition passed"))})
	}
	return logs, end, err
}

// SlotsDiffer returns the warning for a seed that has one run with slots, and another with processes.
func SlotsDiffer(how string) record.Gap {
	const text = "%s; this is a bug in peerlab, unless the program depends on memory addresses; please report it"
	return record.Unconfirmed.At(nil, text, how).About("peerlab")
}
