package app

import (
	"context"
	"errors"
	"net"
	"slices"
	"time"

	"github.com/rs/zerolog"
	"google.golang.org/grpc"

	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// ErrNotStarted is returned by commands of an application that is not running.
var ErrNotStarted = errors.New("not started")

// Errors of Peer.Post and Peer.Send.
var (
	// ErrGone means that the member has left, was lost, or is not known. Without membership, it
	// means that the connection has failed.
	ErrGone = errors.New("the member is gone")
	// ErrNotRunning means that the member does not run the application.
	ErrNotRunning = errors.New("the application does not run there")
	// ErrFull means that too many messages already wait for the member.
	ErrFull = errors.New("the queue for the member is full")
)

// Peer is what a peer offers its applications. All methods may be called from any goroutine.
//
// Normally, peers track each other by gossip. With the gossip profile "none", a peer has no
// membership and no failure detector, and these rules apply instead:
//
//   - A member's ID is its address, name@ip:port. An application that has learned an ID, for example
//     from a message, reaches that peer with Member{ID: id}, or by passing the ID to Connect. The
//     addresses of Listen, Connect and ListenPacket contain the ID, too.
//   - Members returns a few contacts. They come from the roster (the bootstrap service's list of
//     peers, in the order of their arrival), from DNS, or from the previous start. Each seems to be
//     alive and to run this peer's applications.
//   - An Observer gets Joined for each new contact, and no other change. The application should
//     talk to each new contact, which may belong to another part of a partitioned overlay.
//   - Messages do not wait for a member that cannot be reached. They fail with ErrGone when their
//     connection fails.
//   - A connection of Dial is open only while it is in use.
//   - Broadcast and changes of Data return an error.
type Peer interface {
	// Self returns this member.
	Self() Member
	// Members returns all members that this peer knows, including itself, oldest first. With the
	// profile "none", those from the bootstrap service are in the order of its roster. Peers may
	// disagree about their states.
	Members() []Member
	// Dial returns a connection to the gRPC server of a member. All applications share the
	// connection. It connects in the background, and the peer closes it when the member is gone.
	Dial(m Member) (grpc.ClientConnInterface, error)
	// Post queues a message for the same application at a member, and never waits. There, the
	// application's Receive is called once for each message, in the order of the calls of Post and
	// Send. Messages wait while the member cannot be reached. The member can be this peer itself.
	//
	// If Post returns an error, the message was rejected: ErrFull if 4096 messages or 4 MiB already
	// wait for the member, ErrGone, ErrNotStarted, or an error for more than MaxSend bytes.
	// Otherwise done is called exactly once, from another goroutine, and must not block. Its error
	// is nil if Receive has returned. Any other error, such as ErrGone or ErrNotRunning, means that
	// the message may not have been received. done may be nil, which is faster. Do not change payload
	// after the call.
	Post(to Member, payload []byte, done func(error)) error
	// Send is like Post, but waits for the result. It gives up when ctx is done, or after 10 s if
	// ctx has no deadline. Its error then says what is known about the member. Do not call Send
	// from Receive or Observe, which must not wait.
	Send(ctx context.Context, to Member, payload []byte) error
	// Broadcast gossips up to MaxBroadcast bytes to the same application of all members. Each
	// member receives the message at most once, and messages may arrive in any order.
	Broadcast(payload []byte) error
	// Listen returns a listener for a service of the application, such as "raft". Other members
	// reach it with Connect. When the application stops, its listeners and connections are closed.
	Listen(service string) (net.Listener, error)
	// Connect connects to a service of the same application at the member with this name or ID. It
	// waits for a member that is starting. It gives up when ctx is done, or after 10 s if ctx has
	// no deadline. It returns ErrGone, ErrNotRunning, or a network error.
	Connect(ctx context.Context, member, service string) (net.Conn, error)
	// ListenPacket returns a socket for packets between members. Addresses are of type Addr.
	// As with UDP, packets to a member that is gone are lost without an error. A write can still
	// fail, for example if there is no route. The socket then remains usable.
	ListenPacket(service string) (net.PacketConn, error)
	// Dir returns a directory for the files of the application, which survives restarts. Use it
	// with package os, also in simulations. A peer that is killed in a simulation loses what it has
	// not synced. Other applications and other peers have other directories.
	Dir() (string, error)
	// Data returns the keys and values that all members replicate for this application.
	Data() Data
	// Clock returns the peer's clock. Its stamps are larger than all stamps seen from other peers.
	Clock() Clock
	// Emit adds an event to the peer's log, which fills in seq, node, time, and the application of a
	// custom event. For custom events, the package's function [Emit] is more convenient.
	Emit(*eventv1.Event)
	// Show prints a line for the user, above a live prompt, and logs it as an event "shown".
	// Control characters are removed. view is the kind of line, such as "messages".
	Show(view, line string)
	// Logger returns the peer's logger with the application's name.
	Logger() zerolog.Logger
}

// MaxBroadcast is the largest payload of Peer.Broadcast in bytes. Each broadcast has to fit into
// one packet of 1400 bytes.
const MaxBroadcast = 1024

// MaxSend is the largest payload of Peer.Post and Peer.Send in bytes. It keeps one message from
// delaying others on the connection for long.
const MaxSend = 1 << 20

// State is the state of a member, as another peer sees it.
type State string

// The states of a member. A member that shut down gracefully has Left. A member that disappeared is
// Lost.
const (
	Alive   State = "alive"
	Suspect State = "suspect"
	Left    State = "left"
	Lost    State = "lost"
)

// Member is a peer, as another peer sees it.
type Member struct {
	// ID is a UUID, new for each start of a peer. Without membership, it is name@ip:port.
	ID string
	// Name is unique among the live members of a group. Without membership, this is not enforced.
	Name string
	// Addr is host:port for gossip.
	Addr string
	// RPCAddr is host:port for gRPC.
	RPCAddr string
	State   State
	// JoinedAt is when the peer started, by its own clock.
	JoinedAt time.Time
	// Apps are the names of the applications that run there.
	Apps []string
	// RTT is the round-trip time of the last probe, or 0 before the first one.
	RTT  time.Duration
	Self bool
}

// Live reports whether the member is alive or suspect.
func (m Member) Live() bool { return m.State == Alive || m.State == Suspect }

// Runs reports whether the member has announced the application.
func (m Member) Runs(application string) bool { return slices.Contains(m.Apps, application) }

// Change is a kind of change to a member.
type Change string

// The kinds of changes. Events in the log have the same names.
const (
	Joined    Change = "joined"
	Suspected Change = "suspected"
	// Recovered means that a suspected or lost member is alive.
	Recovered Change = "recovered"
	// HasLeft means that the member left gracefully.
	HasLeft Change = "left"
	// WasLost means that the member was declared dead.
	WasLost Change = "lost"
	// Updated means that a live member has another address or other applications.
	Updated Change = "updated"
)

// MemberEvent is a change in this peer's view. Member is the member after the change.
type MemberEvent struct {
	Change Change
	Member Member
}
