// Package agent connects a peer to the coordinator, the process that runs a test suite. Over one
// gRPC stream, it receives console commands, runs them, and sends back their output and the peer's
// events. Each command has a number, its step.
package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/network"
	testcoordv1 "peerlab.example/peerlab/proto/peerlab/testcoord/v1"
)

const (
	// maxBatch is the maximum number of events in one message.
	maxBatch = 256
	// drainTimeout limits how long the agent waits for the coordinator to receive its last
	// messages.
	drainTimeout = 2 * time.Second
)

// An Option changes what Attach does.
type Option func(*agent)

// WhenAttached calls tell when the coordinator has accepted the peer.
func WhenAttached(tell func()) Option { return func(a *agent) { a.attached = tell } }

// Attach takes part in a run until the coordinator ends the run or a command tells the peer to
// quit. An error means that the coordinator rejects the peer, that ctx has ended, or that the
// connection is lost. quit reports whether a command told the peer to quit.
//
// All commands have ended when Attach returns. The peer should then leave its group and end, even
// after an error.
func Attach(ctx context.Context, client testcoordv1.CoordinatorServiceClient, hello *testcoordv1.Hello,
	exec *command.Executor, log *event.Log, options ...Option,
) (quit bool, err error) {
	streamCtx, giveUp := context.WithCancel(ctx)
	defer giveUp()
	stream, err := client.Attach(streamCtx)
	if err != nil {
		return false, fmt.Errorf("attach to the coordinator: %w", err)
	}
	a := &agent{
		stream: stream, exec: exec, log: log, waitLines: WaitLines,
		sending: make(chan struct{}, 1), cancels: map[uint64]func(){}, stackDumps: map[string]int{},
	}
	for _, set := range options {
		set(a)
	}
	a.runCtx, a.stop = context.WithCancelCause(ctx)
	defer a.stop(nil)
	a.send(&testcoordv1.AttachRequest{What: &testcoordv1.AttachRequest_Hello{Hello: hello}})
	if err := a.awaitAdmission(ctx); err != nil {
		return false, err
	}
	if a.attached != nil {
		a.attached()
	}
	// Report panics to the coordinator, but not after ctx has ended: in a simulation with --fast, a
	// killed peer runs on for a moment, and its panics do not count.
	exec.Panics.Forward(func(p command.Panic) bool { return streamCtx.Err() == nil && a.sendPanic(p) })
	var eventSender sync.WaitGroup
	eventSender.Go(a.sendEvents)
	// When the run is over for this peer, give the last messages drainTimeout to arrive, and then
	// end the stream.
	context.AfterFunc(a.runCtx, func() { time.AfterFunc(drainTimeout, giveUp) })
	a.receive()
	giveUp()
	eventSender.Wait()
	switch err := context.Cause(a.runCtx); {
	case errors.Is(err, command.ErrQuit):
		return true, nil
	case errors.Is(err, errEnded):
		return false, nil
	default:
		return false, err
	}
}

// errEnded stops an agent when the coordinator ends the run.
var errEnded = errors.New("the run is over")

type agent struct {
	stream testcoordv1.CoordinatorService_AttachClient
	exec   *command.Executor
	log    *event.Log
	runCtx context.Context // ends when the run is over for this peer
	stop   context.CancelCauseFunc

	attached  func()                             // may be nil
	setLinks  func(network.Links) []string       // applies the run's latencies; may be nil
	count     func() (network.Traffic, []string) // counts the peer's traffic; may be nil
	waitLines func() []string                    // describes where goroutines wait

	// When the coordinator cancels a command, the agent sends it the stacks of waiting goroutines.
	// onlyIfStuck reports whether a step's stacks are wanted only if it ignores its cancellation.
	// It may be nil.
	onlyIfStuck func(step uint64) bool

	// sending is a lock that is held during each Send. It is a channel, because a goroutine that
	// waits for a mutex would keep the virtual time of a simulation from advancing.
	sending    chan struct{}
	closed     bool // guarded by sending; set by CloseSend
	running    sync.WaitGroup
	stackDumps map[string]int // dumps so far, by command name; only receive uses it

	mu       sync.Mutex
	stopping bool              // guarded by mu; whether to reject new commands
	cancels  map[uint64]func() // guarded by mu; the running commands
}

// awaitAdmission waits for the header of the stream, which means that the coordinator accepts the
// peer.
func (a *agent) awaitAdmission(ctx context.Context) error {
	md, err := a.stream.Header()
	if md != nil && err == nil {
		if len(md.Get(event.TraceHeader)) > 0 {
			a.log.StartTracing()
		}
		return nil
	}
	_, err = a.stream.Recv() // without a header, the stream has only a status
	switch s := status.Convert(err); s.Code() {
	case codes.NotFound, codes.AlreadyExists, codes.FailedPrecondition, codes.InvalidArgument:
		return status.Error(s.Code(), "refused: "+s.Message())
	}
	return cmp.Or(context.Cause(ctx), fmt.Errorf("attach to the coordinator: %w", err))
}

// receive handles the coordinator's messages until the stream ends.
func (a *agent) receive() {
	for {
		m, err := a.stream.Recv()
		switch {
		case errors.Is(err, io.EOF):
			a.stop(errors.New("the coordinator closed the stream"))
			return
		case err != nil:
			a.stop(fmt.Errorf("stream to the coordinator: %w", err))
			return
		case m.GetEnd() != nil:
			a.stop(errEnded)
		case m.GetRun() != nil:
			a.run(m.GetRun())
		case m.GetCancel() != nil:
			a.mu.Lock()
			cancel := a.cancels[m.GetCancel().GetStep()]
			delete(a.cancels, m.GetCancel().GetStep())
			a.mu.Unlock()
			if cancel != nil {
				cancel()
			}
		}
	}
}

// run starts a command in a new goroutine, which reports its outcome.
func (a *agent) run(r *testcoordv1.Run) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.stopping {
		return
	}
	ctx, cancel := context.WithCancel(a.runCtx)
	step, ended := r.GetStep(), make(chan struct{})
	a.cancels[step] = a.canceller(r, cancel, ended)
	a.running.Go(func() {
		defer cancel()
		o := a.execute(command.WithStep(ctx, step), r)
		close(ended)
		a.mu.Lock()
		delete(a.cancels, step)
		a.mu.Unlock()
		if a.runCtx.Err() != nil && o.Err != nil {
			return // the peer is ending, so this is not a failure of the command
		}
		a.reportCommandPanic(r, &o)
		done := doneOf(o)
		done.Step, done.EventSeq = step, a.log.Last()
		a.send(&testcoordv1.AttachRequest{What: &testcoordv1.AttachRequest_Done{Done: done}})
		if o.Quit {
			a.stop(command.ErrQuit)
		}
	})
}

// maxResult limits the result of a command. A message above gRPC's limit of 4 MiB would end the
// stream.
const maxResult = 4<<20 - 2*maxChunk

// doneOf returns the message for an outcome. Its texts are valid UTF-8 and small enough for gRPC.
// Besides the result, it tells the coordinator what the printed JSON hides (Unshown), and what kind
// of error occurred.
func doneOf(o command.Outcome) *testcoordv1.Done {
	if len(o.JSON) > maxResult {
		o.JSON, o.Err = "", fmt.Errorf("its result has %d bytes, and a suite takes at most %d", len(o.JSON), maxResult)
	}
	done := &testcoordv1.Done{
		ResultJson: strings.ToValidUTF8(o.JSON, "?"), Quit: o.Quit,
		HidesFields: o.Unshown.Fields, HidesStruct: o.Unshown.Struct,
		Usage: o.Usage(), WrongCode: o.WrongCode(), NoEffect: command.NoEffect(o.Err),
	}
	if len(o.JSON)+len(o.Unshown.Exact) <= maxResult { // more is too long for a suite's variable anyway
		done.ExactJson = strings.ToValidUTF8(o.Unshown.Exact, "?")
	}
	if o.Err != nil {
		text := cmp.Or(o.Err.Error(), "the command failed")
		if len(text) > maxChunk {
			text = text[:maxChunk] + "…"
		}
		done.Error = strings.ToValidUTF8(text, "\ufffd")
	}
	return done
}

func (a *agent) execute(ctx context.Context, r *testcoordv1.Run) command.Outcome {
	env := &app.Env{Out: output{a, r.GetStep()}, Remote: true}
	switch {
	case r.GetLinks() != "": // no command, but the run's latencies and bandwidths
		return a.takeLinks(r.GetLinks())
	case r.GetLine() == TrafficQuestion && a.count != nil: // no command, but a query of the counters
		return a.traffic()
	case !r.GetQuiet():
		return a.exec.Execute(ctx, r.GetLine(), env)
	// The remaining commands are quiet: they only inspect the peer, so their result is not printed
	// and they are not logged. If Unless is set, the command is repeated until its result differs
	// from that text.
	case r.GetUnless() != "":
		return a.watch(ctx, r)
	}
	return a.exec.ExecuteAs(ctx, r.GetLine(), env, command.Rendering{Quiet: true})
}

// sendEvents sends new events until the run and all commands have ended.
func (a *agent) sendEvents() {
	r := a.log.Read(0)
	send := func(m *testcoordv1.Events) {
		a.send(&testcoordv1.AttachRequest{What: &testcoordv1.AttachRequest_Events{Events: m}})
	}
	for ended := false; ; {
		b := r.Take(maxBatch)
		// Missed counts old events that the log has dropped, and is sent with the next event.
		// LeftOut counts traces that had no room. It cannot wait, as there may be no next event.
		if len(b.Events) > 0 || b.LeftOut > 0 {
			send(&testcoordv1.Events{Missed: b.Missed, LeftOut: b.LeftOut, Events: b.Events})
			continue
		}
		if ended {
			break
		}
		select {
		case <-b.More:
		case <-a.runCtx.Done():
			a.mu.Lock()
			a.stopping, ended = true, true
			a.mu.Unlock()
			a.running.Wait()
			a.log.StopTracing()
		}
	}
	a.sending <- struct{}{}
	defer func() { <-a.sending }()
	a.closed = true
	_ = a.stream.CloseSend()
}

// send sends a message. It returns false if the stream has ended. The receiving goroutine reports
// why.
func (a *agent) send(m *testcoordv1.AttachRequest) bool {
	a.sending <- struct{}{}
	defer func() { <-a.sending }()
	return !a.closed && a.stream.Send(m) == nil
}

// output sends the output of a command to the coordinator.
type output struct {
	agent *agent
	step  uint64
}

// maxChunk is the maximum size of the output in one message. It is far below gRPC's limit of 4 MiB.
const maxChunk = 256 << 10

func (o output) Write(b []byte) (int, error) {
	for text := strings.ToValidUTF8(string(b), "\ufffd"); text != ""; {
		n := min(len(text), maxChunk)
		for n < len(text) && !utf8.RuneStart(text[n]) {
			n--
		}
		chunk := &testcoordv1.Output{Step: o.step, Text: text[:n]}
		o.agent.send(&testcoordv1.AttachRequest{What: &testcoordv1.AttachRequest_Output{Output: chunk}})
		text = text[n:]
	}
	return len(b), nil
}
