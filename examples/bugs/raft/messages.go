package main

import (
	"maps"
	"slices"
)

// Op is a request of the node From. Without a value, it is a read. Its sender no longer waits for
// any Seq below Floor.
type Op struct {
	From, Seq, Floor int    `json:",omitempty"`
	Key, Value       string `json:",omitempty"`
}

// Entry is an entry of the log. A new leader appends one with an empty Op.
type Entry struct {
	Term int
	Op
}

// Session has the applied writes of one node from Floor on, so that a repeated write has no effect.
type Session struct {
	Floor int
	Done  []int
}

// State is the state machine after the entry Index.
type State struct {
	Index, Term int
	Data        map[string]string
	Sessions    []Session
}

func (s State) clone() State {
	s.Data, s.Sessions = maps.Clone(s.Data), slices.Clone(s.Sessions)
	return s
}

// Message is what nodes send to each other. Index and LogTerm name the entry before Entries, or the
// last entry of a candidate. An "ack" repeats the Round of the leader.
type Message struct {
	Kind                                string  // ask, vote, append, snapshot, ack, refuse, request or done
	Term, Index, LogTerm, Commit, Round int     `json:",omitempty"`
	Entries                             []Entry `json:",omitempty"`
	Op                                  Op      `json:",omitzero"`
	Snapshot                            *State  `json:",omitempty"`
}

// Record is a part of the write-ahead log. Entries replace all after the index After.
// A record with a snapshot replaces all earlier records.
type Record struct {
	Term, Vote, Starts, After int
	Entries                   []Entry `json:",omitempty"`
	Snapshot                  *State  `json:",omitempty"`
}
