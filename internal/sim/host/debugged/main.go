// Command debugged is the host that Delve starts. Its argument is the file of a delve.Task. It has none
// of the user's code, so breakpoints there concern only the peers.
package main

import (
	"context"
	"fmt"
	"os"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/report/terminal"
	"peerlab.example/peerlab/internal/sim/delve"
	"peerlab.example/peerlab/internal/sim/host"
)

func main() {
	passed, err := delve.Run(os.Args[len(os.Args)-1], terminal.New(os.Stdout, false), func(t *delve.Task, book *record.Book) error {
		return host.Debug(context.Background(), t.Guest, t.Compiled, t.Spec, book)
	})
	if err != nil {
		_, _ = fmt.Fprintln(os.Stderr, err)
	}
	if !passed {
		os.Exit(1)
	}
}
