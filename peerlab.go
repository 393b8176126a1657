// Package peerlab runs and tests your own peer-to-peer application. Depending on its arguments,
// your program runs the bootstrap service, a peer with a console, or the test coordinator, which
// injects faults into real processes or a deterministic simulation.
//
//	func main() {
//		peerlab.Main(app.New("kad", start, app.Func("kad put KEY VALUE", "store a value", (*Node).Put)))
//	}
//
// Package app has the interface of applications, and cmd/peerlab is an example with a chat.
package peerlab

import (
	"context"
	"os"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/cli"
	"peerlab.example/peerlab/internal/cli/cmdline"
)

// Main runs the command line of the process and exits. Each function in apps returns a new value of
// an application. The exit code is 0 on success, 1 when a command or an expectation failed, 2 when
// the command line or a suite is wrong, and 3 when an address cannot be bound or reached. After a
// signal, the exit code is 130 or 143 for scripts, consoles and runs, and 0 for services.
func Main(apps ...func() app.App) {
	os.Exit(Run(os.Args[1:], apps...))
}

// Run is like Main, but returns the exit code.
func Run(args []string, apps ...func() app.App) int {
	return cli.Run(context.Background(), args, cmdline.Stdio{In: os.Stdin, Out: os.Stdout, Err: os.Stderr}, apps)
}
