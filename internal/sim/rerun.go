package sim

import (
	"context"
	"errors"

	"peerlab.example/peerlab/internal/record"
)

// The native engine normally runs each simulated program (a guest) in a slot, which means inside
// the worker's own process. That is fast, but explains failures badly. This file repeats such a run
// with a real process for each guest. The seed makes both runs the same.

// mayBeInSlot reports whether a guest in a slot may have caused the abort. It is false for the race
// detector and for unmodified programs, which run only in processes.
func (e *AbortError) mayBeInSlot() bool {
	return e.Cause != DataRace && e.Cause != Sanitizer && e.hang.Program == ""
}

// rerunWithProcesses runs a spec again with a real process for each guest. first is the error of
// its run in slots. That error is not reliable: a guest may have needed a real process, a guest in
// a slot has no stacks of its own to show, and a crash may have lost the end of the record.
func (p *Pool) rerunWithProcesses(ctx context.Context, spec Spec, receiver *Receiver, first error) (map[string]string, *TaskResult, error) {
	spec.Processes = true
	receiver.rewind()
	logs, end, err := p.attempt(ctx, &spec, receiver)
	_, aborted := errors.AsType[*AbortError](err)
	firstAbort, _ := errors.AsType[*AbortError](first)
	// A hang does not count as a crash. Slots have a short timeout, so it may be a false alarm.
	crashed := firstAbort != nil && firstAbort.Cause != EndlessLoop && firstAbort.Cause != Unresponsive
	switch {
	// The rerun has aborted too, or was interrupted, so its own error is the one to report.
	case aborted || ctx.Err() != nil:
	case receiver.behind(): // the runs differ, so only the first one fits the record
		return nil, &TaskResult{}, first
	case err == nil && crashed && receiver.book.Run().OK():
		const text = "the simulation aborted (%s), but its repetition passed; " +
			"unless this computer ran out of memory, that is a bug in peerlab, so please report it"
		receiver.book.Write(record.Change{Warning: new(record.Unconfirmed.At(nil, text, firstAbort.Why).About(record.OwnFault))})
	}
	return logs, end, err
}
