// Command debugged runs one simulation under the debugger Delve. Its last argument is a file with a
// delve.Task, which describes the run. This program contains none of the user's code, so a
// breakpoint in that code stops only the peers, which are its child processes.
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
