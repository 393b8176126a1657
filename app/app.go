// Package app is the interface between a peer and its applications.
//
// An application is a value that each peer starts, and any functions as its commands:
//
//	type hello struct{ peer app.Peer }
//
//	func start(_ context.Context, p app.Peer) (*hello, error) { return &hello{p}, nil }
//
//	func (h *hello) greet(ctx context.Context, to app.Member) error {
//		return h.peer.Send(ctx, to, []byte("hello"))
//	}
//
//	func main() {
//		peerlab.Main(app.New("hello", start, app.Func("hello greet WHO", "greet a member", (*hello).greet)))
//	}
//
// Its commands work in the console, in scripts and suites, and over RPC. An application usually
// sends through its Peer instead of its own sockets, so that faults reach it with every runner.
package app

import (
	"context"

	"github.com/hashicorp/memberlist"
	"google.golang.org/grpc"
)

// App is an application of a peer. Each peer has its own App values. [New] implements it.
type App interface {
	// Name is one lower-case word. The peer adds the commands "NAME start" and "NAME stop".
	Name() string
	// Commands returns the commands to add to the peer. It is called once, before Start. Before
	// Start and after Stop, each command must return ErrNotStarted.
	Commands() []Spec
	// Start begins the application's work. The peer has already joined the group and announced the
	// application. Start may block until the application is ready. ctx applies only to Start, not
	// the work that Start begins. peer is valid until Stop has returned and Peer.Post has called
	// done for every message.
	Start(ctx context.Context, peer Peer) error
	// Stop shuts down gracefully before ctx is done, and waits for all goroutines. Messages that
	// the App has posted are still delivered for up to 2 s. Start may be called again afterwards.
	Stop(ctx context.Context) error
}

// Registrar is implemented by an App that serves gRPC. Register is called once, before the peer's
// server starts. Answer calls that arrive while the App is stopped with codes.FailedPrecondition,
// because clients retry after codes.Unavailable.
type Registrar interface {
	Register(grpc.ServiceRegistrar)
}

// Observer is implemented by an App that observes membership changes. Observe is called from one
// goroutine, in order, between Start and Stop. Changes during Start follow when it has returned.
// Observe must return quickly, because the peer logs the event only after all Apps have observed it.
type Observer interface {
	Observe(MemberEvent)
}

// Receiver is implemented by an App that receives the messages of Peer.Post, Peer.Send and
// Peer.Broadcast.
//
// Receive is called for one message at a time, from any goroutine. Observe may run at the same
// time, so data that both use needs a lock. The first call comes after Start has returned. No call
// begins after Stop was called. Stop waits up to a second for a running call. The App cannot start
// again before that call returns.
//
// A slow Receive delays only messages to its own application. Messages of Post and Send wait at
// their senders, which take turns. Up to 1024 broadcasts wait at the receiving peer, which drops
// further broadcasts and logs an event for each. If Receive panics, the stack goes to the log, the
// sender gets an error, and the next message is received as usual. The App may keep payload.
type Receiver interface {
	Receive(from Member, payload []byte)
}

// Meter is implemented by an App with metrics. The command "metrics" shows them, and suites can
// check them: expect bob metric chat_received_total{from=alice} = 3.
type Meter interface {
	// Metrics describes the metrics. It is called once, before Start.
	Metrics() []Metric
	// Measure returns the current values. It may be called at any time, from any goroutine, even
	// while the App is stopped. It must not wait for anything.
	Measure() []Sample
}

// Metric describes a number, or several numbers that differ by labels.
type Metric struct {
	// Name has lower-case letters, digits and _, as in Prometheus. The peer puts the App's name and
	// a _ before it. A name that ends in _total is a counter: it starts at 0 and only grows.
	Name string
	// Help is one line in lower case, without a full stop.
	Help string
	// Labels are the names of the labels, such as "from".
	Labels []string
}

// Sample is the value of one number.
type Sample struct {
	// Name is the name of the Metric.
	Name string
	// Labels are the label values, in the order of Metric.Labels.
	Labels []string
	Value  float64
}

// Modeler is implemented by an App that has a sequential specification of its commands. In a suite,
// the line "invariant linearizable model NAME" then checks the results of all peers. The invariant
// holds if the commands, run one after the other in some order, would give the same results.
// Commands that did not overlap must keep their order. Registers and maps need no Modeler: use
// "invariant linearizable read COMMAND write COMMAND".
type Modeler interface {
	// Model returns the models of the commands to check, by command name. It is called on an App
	// that never starts.
	Model() map[string]Model
}

// Model returns the next state and the correct result of a command, as if all commands ran one
// after the other on one machine. state is nil at first, and must not be modified. A nil result
// means that every result is correct.
type Model func(state any, args Args) (next, result any)

// Memberlister gives access to hashicorp/memberlist, which provides membership (SWIM). Every Peer
// implements it.
//
// Call only methods that read, such as Members, GetHealthScore and ProtocolVersion, and do not
// modify the values that they return. Methods that send or change something (Join, Leave, Shutdown,
// UpdateNode, Ping and the Send methods) bypass the peer, whose members then differ from the
// memberlist. Use Peer instead.
type Memberlister interface {
	// Memberlist returns the running memberlist, or nil if the peer is in no group. Each "member
	// start" creates a new one.
	Memberlist() *memberlist.Memberlist
}
