// Command lab has the chat, notes, and an application that misbehaves.
package main

import (
	"context"
	"net"
	"os"
	"strings"
	"time"

	"peerlab.example/peerlab"
	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/chat"
	"peerlab.example/peerlab/internal/testkit/notes"
)

func main() {
	peerlab.Main(func() app.App { return chat.New() }, func() app.App { return &bad{} }, func() app.App { return notes.New() })
}

type bad struct{ peer app.Peer }

// stdout is the original standard output, from before the start of the simulation.
var stdout = os.Stdout

// sum is only used to keep a loop busy.
var sum int

func (*bad) Name() string { return "bad" }

func (b *bad) Commands() []app.Spec {
	spec := func(name string, run func()) app.Spec {
		return app.Spec{Name: "bad " + name, Group: "bad", Summary: "for tests", Example: "bad " + name, Run: func(context.Context, *app.Env, app.Args) (any, error) {
			run()
			return nil, nil
		}}
	}
	return []app.Spec{
		spec("panic", func() { go func() { panic("this cannot be caught") }() }),
		spec("compute", func() {
			app.Emit(b.peer, "looping")
			<-time.After(100 * time.Millisecond) // until the event has reached the coordinator
			for {
				sum++
			}
		}),
		spec("exit", func() { os.Exit(3) }), //nolint:forbidigo // what one must not do
		spec("print", func() {
			_, _ = os.Stdout.WriteString("some of it\n")
			_, _ = stdout.WriteString("more of it\n")
		}),
		spec("deliver", func() { _, _ = os.Stdout.WriteString(strings.Repeat("event=deliver id=7\n", 6100)) }),
		spec("dial", func() { _, _ = net.DialTimeout("tcp", "bob:9", 5*time.Second) }),
		spec("packet", func() {
			if conn, err := b.peer.ListenPacket("bad"); err == nil {
				_, _ = conn.WriteTo([]byte("hello"), app.Addr{Member: "bob", Service: "bad"})
				_ = conn.Close()
			}
		}),
		spec("hang", func() { // stops the whole guest, like a deadlock
			for {
				select {}
			}
		}),
	}
}

func (b *bad) Start(_ context.Context, p app.Peer) error {
	b.peer = p
	return nil
}

func (*bad) Stop(context.Context) error { return nil }
