package record

import "peerlab.example/peerlab/internal/command"

// Peer is what the coordinator of a test knows about one peer while the run goes on.
type Peer struct {
	Name   string
	Status PeerStatus
	// Starts is the number of its processes so far.
	Starts int
	// Events are the events of all processes of the peer.
	Events []Event
	// Missed is the number of events that were lost or not stored.
	Missed uint64
	// LeftOut is the number of traced events about messages that were not stored.
	LeftOut uint64
	// Members are the members as the peer sees them.
	Members Members
	// Commands is the number of the suite's commands that are running at the peer. Ran is set if a
	// command has ended. Output and Result are the output and the JSON result of the last such
	// command. Err is its error, or "".
	Commands            int
	Ran                 bool
	Output, Result, Err string
	// Unshown has the details that Result loses as JSON, such as the exact bytes behind a text.
	Unshown command.Unshown
	Cut     Cut
	// Roster is the size of the roster at the bootstrap service, or -1 if it is unknown.
	Roster int
}

// PeerStatus describes whether a peer is running.
type PeerStatus struct {
	// Up is set if the peer is connected to the coordinator, and Gone if it has exited. A frozen
	// peer is up, but does not answer.
	Up, Frozen, Gone bool
	// Wanted is false if the suite has ended the peer, or is ending it.
	Wanted bool
	// Away is set while a timed fault keeps the peer killed or frozen.
	Away bool
	// Why has the reason if the peer is not up, such as "was killed by the suite".
	Why string
}

// Reply is the answer of a peer to a question of the coordinator. Err is "" if the command passed.
type Reply struct {
	Err, Result, Output string
	Unshown             command.Unshown
	Cut                 Cut
	// Life identifies the process that has answered: it is the value that Peer.Starts had for it.
	Life int
	// Invalid is set if the peer cannot run the command at all. Watchable is set if the peer can
	// itself repeat the command until the Result changes, which saves polling.
	Invalid, Watchable bool
	// WrongCode is set if the Go code of the command has a mistake, such as an unknown name.
	WrongCode bool
}

// Cut says which parts of an answer were truncated. The last line of a truncated text is a notice
// about that.
type Cut struct{ Output, Result bool }

// Observer follows peers while a run goes on.
type Observer interface {
	// See is called after each change of any peer. e is its new event, or nil.
	See(p *Peer, e *Event)
	// Unmet returns the peers at which the observer's condition is not met yet.
	Unmet() []string
}
