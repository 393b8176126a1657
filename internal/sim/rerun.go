package sim

import (
	"context"
	"errors"

	"peerlab.example/peerlab/internal/record"
)

// mayBeInSlot reports whether a guest in a slot may have caused the abort. It is false for the race
// detector and for unmodified programs, which run only in processes.
func (e *AbortError) mayBeInSlot() bool { return e.Cause != DataRace && e.hang.Program == "" }

// rerunWithProcesses runs a spec again with a real process for each guest. first is the error of
// its run in slots, where guests run inside the worker. That run says too little: a guest may have
// needed a process, it has no stacks of its own to show, and its crash may have lost the end of the
// record.
func (p *Pool) rerunWithProcesses(ctx context.Context, spec Spec, receiver *Receiver, first error) (map[string]string, *TaskResult, error) {
	spec.Processes = true
	receiver.rewind()
	logs, end, err := p.attempt(ctx, &spec, receiver)
	_, aborted := errors.AsType[*AbortError](err)
	broke, _ := errors.AsType[*AbortError](first)
	crashed := broke != nil && broke.Cause != EndlessLoop && broke.Cause != Unresponsive // see loopAfter
	switch {
	case aborted || ctx.Err() != nil:
	case receiver.behind(): // the runs differ, so only the first one fits the record
		return nil, &TaskResult{}, first
	case err == nil && crashed && receiver.book.Run().OK():
		const text = "the simulation aborted (%s), but its repetition passed; " +
			"unless this computer ran out of memory, that is a bug in peerlab, so please report it"
		receiver.book.Write(record.Change{Gap: new(record.Unconfirmed.At(nil, text, broke.Why).About(record.OwnFault))})
	}
	return logs, end, err
}
