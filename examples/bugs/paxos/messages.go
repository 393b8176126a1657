package main

import (
	"context"

	"peerlab.example/peerlab/app"
)

// command sets a key. One without an ID only fills a slot.
type command struct {
	ID         uint64 `json:",omitempty"`
	Key, Value string `json:",omitempty"`
}

// vote is a command that an acceptor has accepted, or is asked to accept.
type vote struct {
	Ballot, Slot int
	Command      command
}

// snapshot is the state after the slots up to Applied.
type snapshot struct {
	Applied int
	Data    map[string]string
	Done    map[uint64]bool // the IDs of the commands, so that a retry has no second effect
}

// record is an entry of the write-ahead log.
type record struct {
	Promised int
	Vote     *vote     `json:",omitempty"`
	Snapshot *snapshot `json:",omitempty"`
}

// prepare asks for a promise, and for the votes from a slot on.
type prepare struct{ Ballot, From int }

// heartbeat asks for a lease, and says that the slots up to Commit are chosen.
type heartbeat struct{ Ballot, Commit int }

// answer is the reply to all calls of the protocol.
type answer struct {
	OK       bool
	Promised int
	Votes    []vote    `json:",omitempty"`
	Snapshot *snapshot `json:",omitempty"` // in place of compacted votes
}

// call is a handler of app.Remote, or the function that calls it.
type call[Request, Reply any] = func(context.Context, app.Member, Request) (Reply, error)
