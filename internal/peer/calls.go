package peer

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/lib/tasks"
	"peerlab.example/peerlab/internal/network"
)

// This file implements app.Remote: remote procedure calls between the instances of an application
// on different peers. A call is one request packet and one reply or error packet. Nothing is
// retransmitted, so a lost packet makes the call time out.

const (
	callService  = "(calls)" // no application can listen for this name
	callTimeout  = 2 * time.Second
	maxRequests  = 1024 // limits the requests that an application is handling at once
	maxCallError = 1024 // bytes
)

// The kinds of a callPacket.
const callRequest, callReply, callError = "request", "reply", "error"

// callPacket is a packet of app.Remote. On the wire, spaces separate its fields.
type callPacket struct {
	name, kind string
	id         string // random, so that a late reply does not match a call after a restart
	body       []byte
}

func parseCallPacket(payload []byte) (p callPacket, ok bool) {
	fields := bytes.SplitN(payload, []byte(" "), 4)
	if len(fields) < 4 {
		return p, false
	}
	p = callPacket{name: string(fields[0]), kind: string(fields[1]), id: string(fields[2]), body: fields[3]}
	return p, p.kind == callRequest || p.kind == callReply || p.kind == callError
}

func (p callPacket) encode() ([]byte, error) {
	payload := append([]byte(p.name+" "+p.kind+" "+p.id+" "), p.body...)
	if len(payload) > app.MaxPacket {
		return nil, fmt.Errorf("the %s has %d bytes, and the limit is %d; send large values with Peer.Send or Peer.Connect",
			p.kind, len(payload), app.MaxPacket)
	}
	return payload, nil
}

// encodedCall is a handler, or a function that calls one, with its request and reply as bytes. The
// member is the caller for a handler, and otherwise the peer to call.
type encodedCall = func(context.Context, app.Member, []byte) ([]byte, error)

// pendingCall identifies a call that waits for its reply. It includes the ID of the called member,
// so that no other member can answer.
type pendingCall struct{ member, id string }

// remoteCalls implements app.Remote from one start of an application to its stop. It has no
// goroutine and no buffer: the peer's socket passes packets to receive.
type remoteCalls struct {
	host     *host
	tasks    *tasks.Group
	handlers sync.Map // name to encodedCall
	pending  sync.Map // pendingCall to chan callPacket
	requests atomic.Int32
	setupErr atomic.Pointer[error] // of the first handler that could not be registered
	closed   chan struct{}
	// ready is closed when incoming requests may be handled. Normally that is after the
	// application's Start, because a handler may use variables that Start has yet to assign. The
	// first outgoing call also closes it, or peers that call each other in Start would deadlock.
	ready    chan struct{}
	setReady func()
}

func newRemoteCalls(h *host, group *tasks.Group) *remoteCalls {
	c := &remoteCalls{host: h, tasks: group, closed: make(chan struct{}), ready: make(chan struct{})}
	c.setReady = sync.OnceFunc(func() { close(c.ready) })
	return c
}

// Close makes the pending calls fail. It runs after the application's Stop, so Stop can still make
// calls.
func (c *remoteCalls) Close() error {
	close(c.closed)
	return nil
}

// Remote registers a handler under a name, and returns a function that calls the handler of that
// name on any member. app.Remote uses it.
func (h *host) Remote(name string, handler encodedCall) encodedCall {
	c := h.currentRun.Load().calls
	if err := c.register(name, handler); err != nil {
		err = fmt.Errorf("app.Remote: %w", err)
		c.setupErr.CompareAndSwap(nil, &err)
		return func(context.Context, app.Member, []byte) ([]byte, error) { return nil, err }
	}
	return func(ctx context.Context, to app.Member, body []byte) ([]byte, error) {
		id := strconv.FormatUint(rand.Uint64(), 36)
		return c.call(ctx, to, callPacket{name: name, kind: callRequest, id: id, body: body})
	}
}

func (c *remoteCalls) register(name string, handler encodedCall) error {
	if err := checkWord("name", name); err != nil {
		return err
	}
	if _, taken := c.handlers.LoadOrStore(name, handler); taken {
		return fmt.Errorf("the name %q is in use; give each handler its own", name)
	}
	_, err := c.host.peer.openSharedSocket()
	return err
}

func (c *remoteCalls) call(ctx context.Context, to app.Member, request callPacket) ([]byte, error) {
	c.setReady()
	select {
	case <-c.closed:
		return nil, app.ErrNotStarted
	default:
	}
	payload, err := request.encode()
	if err := cmp.Or(err, ctx.Err()); err != nil {
		return nil, err
	}
	to, err = c.host.peer.findLive(cmp.Or(to.ID, to.Name))
	if err != nil {
		return nil, err
	}
	key, replies := pendingCall{to.ID, request.id}, make(chan callPacket, 1)
	c.pending.Store(key, replies)
	defer c.pending.Delete(key)
	if err := c.send(to, network.Call(request.name), payload); err != nil {
		return nil, err
	}
	ctx, cancel := withDefaultTimeout(ctx, callTimeout)
	defer cancel()
	select {
	case reply := <-replies:
		if reply.kind == callError {
			return nil, &app.RemoteError{Message: errorText(string(reply.body))}
		}
		return reply.body, nil
	case <-ctx.Done():
		return nil, fmt.Errorf("no reply: %w", ctx.Err())
	case <-c.closed:
		return nil, app.ErrNotStarted
	}
}

func errorText(text string) string { return phrase.Clean(text[:min(len(text), maxCallError)]) }

func (c *remoteCalls) send(to app.Member, kind network.Channel, payload []byte) error {
	if to.Self { // behind a NAT, a peer may not reach its own address
		return c.receive(to, payload, func() {})
	}
	socket, err := c.host.peer.openSharedSocket()
	if err != nil {
		return err
	}
	return c.host.sendPacket(socket, kind, app.Addr{Member: to.ID, Service: callService}, payload)
}

// receive handles a request or a reply, and never blocks. If it drops the packet, it returns why.
// Otherwise it calls accepted before the packet has any effect.
func (c *remoteCalls) receive(from app.Member, payload []byte, accepted func()) error {
	p, ok := parseCallPacket(payload)
	if !ok {
		return errors.New("the packet is malformed")
	}
	if p.kind != callRequest {
		accepted() // even a late or duplicate reply counts as arrived
		if replies, ok := c.pending.LoadAndDelete(pendingCall{from.ID, p.id}); ok {
			replies.(chan callPacket) <- p
		}
		return nil
	}
	if c.tasks.Context().Err() != nil {
		return app.ErrNotRunning
	}
	if c.requests.Add(1) > maxRequests {
		c.requests.Add(-1)
		return fmt.Errorf("%d requests are unanswered", maxRequests)
	}
	accepted()
	c.tasks.Go(func() {
		defer c.requests.Add(-1)
		select {
		case <-c.ready:
			_ = c.send(from, c.replyKind(p.name), c.answer(from, p)) // packets can be lost
		case <-c.tasks.Context().Done():
		}
	})
	return nil
}

// replyKind returns the message kind of a reply, which faults can select. An unknown handler gets
// the general kind, so that other peers cannot create arbitrarily many kinds.
func (c *remoteCalls) replyKind(handler string) network.Channel {
	if _, known := c.handlers.Load(handler); !known {
		return network.App
	}
	return network.Reply(handler)
}

// answer runs the handler of a request, and returns the packet for the caller.
func (c *remoteCalls) answer(from app.Member, p callPacket) (payload []byte) {
	failure := "the application has no handler of this name there"
	if handler, ok := c.handlers.Load(p.name); ok {
		failure = "the handler panicked"
		c.host.callRecovering("the handler of "+p.name, func() {
			body, err := handler.(encodedCall)(c.tasks.Context(), from, p.body)
			if err == nil {
				payload, err = callPacket{p.name, callReply, p.id, body}.encode()
			}
			if err != nil {
				failure = err.Error()
			}
		})
	}
	if payload == nil {
		// Only a name or an ID that no peer sends can make this too large.
		payload, _ = callPacket{p.name, callError, p.id, []byte(errorText(failure))}.encode()
	}
	return payload
}
