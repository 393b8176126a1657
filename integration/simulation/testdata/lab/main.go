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
	peerlab.Main(func() app.App { return chat.New() }, func() app.App { return bad{} }, func() app.App { return notes.New() })
}

type bad struct{}

// stdout is the original standard output, from before the start of the simulation.
var stdout = os.Stdout

// sum is only used to keep a loop busy.
var sum int

func (bad) Name() string { return "bad" }

func (bad) Commands() []app.Spec {
	spec := func(name string, run func()) app.Spec {
		return app.Spec{Name: "bad " + name, Group: "bad", Summary: "for tests", Example: "bad " + name, Run: func(context.Context, *app.Env, app.Args) (any, error) {
			run()
			return nil, nil
		}}
	}
	return []app.Spec{
		spec("panic", func() { go func() { panic("this cannot be caught") }() }),
		spec("compute", func() {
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
		spec("hang", func() { // stops the whole guest, like a deadlock
			for {
				select {}
			}
		}),
	}
}

func (bad) Start(context.Context, app.Peer) error { return nil }

func (bad) Stop(context.Context) error { return nil }
