package main

import (
	"errors"
	"time"

	"peerlab.example/peerlab/app"
)

// backup is a register with alice as its primary. Each peer answers reads from its own copy, as
// soon as it knows that all peers have that version.
//
// The bug: the primary confirms a write before the backups have it.
type backup struct {
	*node[backupMessage]
	state struct {
		Version int
		Value   string
	}
	stable int            // the latest version that all peers have
	has    map[string]int // at the primary: the version of each backup
}

type backupMessage struct {
	Kind    string // copy, have or stable
	Version int
	Value   string
}

func newBackup() app.App {
	b := &backup{has: map[string]int{}}
	b.node = newNode("backup", 100*time.Millisecond, b)
	return b
}

func (b *backup) begin() { b.load("state", &b.state) }

func (b *backup) tick() {
	if b.self != alice {
		return
	}
	if b.stable < b.state.Version {
		b.sendAll(backupMessage{Kind: "copy", Version: b.state.Version, Value: b.state.Value})
	} else {
		b.sendAll(backupMessage{Kind: "stable", Version: b.stable})
	}
}

func (b *backup) receive(from string, m backupMessage) {
	switch m.Kind {
	case "copy":
		if m.Version > b.state.Version {
			b.state.Version, b.state.Value = m.Version, m.Value
			b.save("state", b.state)
		}
		b.send(from, backupMessage{Kind: "have", Version: m.Version})
	case "have":
		b.has[from] = max(b.has[from], m.Version)
		if all := min(b.has[bob], b.has[carol]); all > b.stable {
			b.stable = all
			b.sendAll(backupMessage{Kind: "stable", Version: all})
		}
	case "stable":
		b.stable = max(b.stable, m.Version)
	}
}

func (b *backup) get() (string, error) {
	state := b.state
	return state.Value, b.awaitStable(state.Version)
}

func (b *backup) set(value string) error {
	if b.self != alice {
		return app.NoEffect(errors.New("only alice takes writes"))
	}
	b.state.Version++
	b.state.Value = value
	b.save("state", b.state)
	b.tick()
	if b.fixed {
		return b.awaitStable(b.state.Version)
	}
	return nil
}

func (b *backup) awaitStable(version int) error {
	return b.await(func() bool { return b.stable >= version })
}

func (b *backup) Commands() []app.Spec {
	return append(b.node.Commands(), b.reader("get", "show the value", b.get), b.writer("set", "set the value", b.set))
}
