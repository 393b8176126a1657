package main

import (
	"errors"
	"strings"
	"time"

	"peerlab.example/peerlab/app"
)

// applyTime is how long a replica needs to put entries into its database.
const applyTime = 10 * time.Millisecond

// index copies a log from alice to the databases of the others. Each replica remembers an index:
// the number of entries that it has applied.
//
// The bug: a replica saves the index first and the data afterwards. After a crash between the two,
// it skips entries for ever. etcd 3.5.0 to 3.5.2 did this with their "consistent index".
type index struct {
	*node[indexMessage]
	state struct {
		Index  int
		Values []string // at alice, this is the log
	}
}

type indexMessage struct {
	Kind    string // fetch or entries
	Index   int    // of the first entry
	Entries []string
}

func newIndex() app.App {
	x := &index{}
	x.node = newNode("index", 500*time.Millisecond, x)
	return x
}

func (x *index) begin() {
	x.load("state", &x.state)
	if !x.fixed {
		x.load("index", &x.state.Index)
	}
}

func (x *index) tick() {
	if x.self != alice {
		x.send(alice, indexMessage{Kind: "fetch", Index: x.state.Index})
	}
}

func (x *index) receive(from string, m indexMessage) {
	switch m.Kind {
	case "fetch":
		if m.Index < len(x.state.Values) {
			x.send(from, x.entriesFrom(m.Index))
		}
	case "entries":
		if known := x.state.Index - m.Index; known >= 0 && known < len(m.Entries) {
			x.apply(m.Entries[known:])
		}
	}
}

func (x *index) entriesFrom(first int) indexMessage {
	return indexMessage{Kind: "entries", Index: first, Entries: x.state.Values[first:]}
}

func (x *index) apply(entries []string) {
	x.state.Index += len(entries)
	if !x.fixed {
		x.save("index", x.state.Index)
	}
	if !x.sleep(applyTime) {
		return
	}
	x.state.Values = append(x.state.Values, entries...)
	x.save("state", x.state)
}

func (x *index) add(value string) error {
	if x.self != alice {
		return app.NoEffect(errors.New("only alice takes writes"))
	}
	x.state.Values = append(x.state.Values, value)
	x.save("state", x.state)
	x.sendAll(x.entriesFrom(len(x.state.Values) - 1))
	return nil
}

func (x *index) list() (string, error) { return strings.Join(x.state.Values, " "), nil }

func (x *index) Commands() []app.Spec {
	return append(x.node.Commands(), x.writer("add", "add a value", x.add), x.reader("list", "list the values", x.list))
}
