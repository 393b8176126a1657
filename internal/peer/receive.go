package peer

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/tasks"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// This file calls an application's Receive, one message at a time. A host runs one application. Its
// channel "turn" is a lock: whoever has put a value into it may call Receive. It is also held
// during Start, so that no message arrives earlier.

const (
	// maxBroadcasts is how many broadcasts can wait for an application.
	maxBroadcasts = 1024
	// receiveGrace is how long stopReceiving waits for a running call of Receive.
	receiveGrace = time.Second
)

var (
	errStopped  = status.Error(codes.FailedPrecondition, "the application is not started")
	errPanicked = errors.New("the application panicked while it received the message")
	errBusy     = errors.New("a call of Receive from before the last stop is still running")
)

// appRun is the state of an application from one start to its stop. Its context ends with the stop.
type appRun struct {
	context.Context
	end    context.CancelFunc // prevents further calls of Receive
	missed []app.MemberEvent  // changes during Start; only membership's goroutine uses it
	// contacts are the members that the application knows, if it has started without membership.
	contacts atomic.Pointer[[]app.Member]
	tasks    *tasks.Group // the goroutines of app.Every and app.Remote
	calls    *remoteCalls
}

// startReceiving begins a new run of the application, and locks h.turn. Messages are accepted from
// now on, but wait until the caller calls releaseTurn.
func (h *host) startReceiving() error {
	select {
	case h.turn <- struct{}{}:
	default:
		return errBusy
	}
	run := &appRun{tasks: tasks.New(context.Background())}
	run.tasks.Guard, run.calls = h.callRecovering, newRemoteCalls(h, run.tasks)
	run.Context, run.end = context.WithCancel(context.Background())
	h.currentRun.Store(run)
	return nil
}

// stopReceiving prevents further calls of Receive. It waits up to receiveGrace for a running call,
// and returns false if that call is still running.
func (h *host) stopReceiving(ctx context.Context) bool {
	h.currentRun.Load().end()
	select {
	case h.turn <- struct{}{}:
		h.releaseTurn()
		return true
	case <-time.After(receiveGrace):
	case <-ctx.Done():
	}
	return false
}

func (h *host) releaseTurn() { <-h.turn }

// acquire waits until it can put a value into lock, which is host.turn or senderState.busy. Callers
// succeed in the order of their calls. acquire fails when the application is stopped, or ctx ends.
func (h *host) acquire(ctx context.Context, lock chan struct{}) error {
	running, taken := h.currentRun.Load(), true
	select {
	case lock <- struct{}{}: // much cheaper than the select below
	default:
		select {
		case lock <- struct{}{}:
		case <-running.Done():
			taken = false
		case <-ctx.Done():
			taken = false
		}
	}
	var err error
	if running.Err() != nil {
		err = errStopped
	} else if ctx.Err() != nil {
		err = errHungUp
	}
	if err != nil && taken {
		<-lock
	}
	return err
}

// receive returns false if Receive panicked.
func (h *host) receive(from app.Member, payload []byte) (ok bool) {
	return h.callRecovering("Receive", func() { h.app.(app.Receiver).Receive(from, payload) })
}

// broadcast passes a broadcast to the application when the application is idle. If maxBroadcasts
// already wait, the new broadcast is dropped and logged as an event.
func (h *host) broadcast(from app.Member, seq uint64, payload []byte) {
	run := h.currentRun.Load()
	traced := h.describeBroadcast(from, h.peer.cfg.Name, seq, payload)
	if _, ok := h.app.(app.Receiver); !ok || run.Err() != nil {
		h.traceDropped(traced, "the application does not receive messages", notByFault)
		return
	}
	if h.broadcasts.Add(1) > maxBroadcasts {
		h.broadcasts.Add(-1)
		h.Emit(&eventv1.Event{What: &eventv1.Event_Dropped{Dropped: &eventv1.Message{
			App: h.app.Name(), Id: traced.GetId(), Via: traced.GetVia(), From: from.Name, To: h.peer.cfg.Name,
			Reason: fmt.Sprintf("%d broadcasts wait for the application", maxBroadcasts),
		}}})
		return
	}
	go func() { // this goroutine ends when the application stops, unless Receive never returns
		defer h.broadcasts.Add(-1)
		if h.acquire(run, h.turn) != nil {
			h.traceDropped(traced, "the application has stopped", notByFault)
			return
		}
		defer h.releaseTurn()
		h.traceReceived(traced)
		h.receive(from, payload)
	}()
}

// callRecovering calls an application. If the application panics, callRecovering logs and reports
// the panic, and returns false, so that the peer keeps running.
func (h *host) callRecovering(callback string, call func()) (ok bool) {
	defer func() {
		if !ok {
			p := command.Panic{Callback: callback, Value: fmt.Sprint(recover()), Stack: debug.Stack()}
			h.peer.deps.Panics.Report(p)
			log := h.Logger()
			log.Error().Str("panic", p.Value).Bytes("stack", p.Stack).Msg(callback + " panicked")
		}
	}()
	call()
	return true
}
