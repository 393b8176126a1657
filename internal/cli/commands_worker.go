//go:build peerlab_seeded

package cli

import (
	"context"
	"os"

	"github.com/spf13/cobra"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/cli/protonames"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/report/terminal"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/delve"
	"peerlab.example/peerlab/internal/sim/fast"
)

// This file is part of the worker: a build of peerlab with a patched, deterministic Go runtime.
// peerlab compiles it on demand, and starts it as a child process to simulate peers for --fast and
// for "peerlab debug". It replaces commands.go.

// commands returns the commands of the worker. The list is minimal, because the user waits while
// the first build of the worker compiles every package that it imports.
func commands(std cmdline.Stdio, apps []func() app.App) []*cobra.Command {
	protonames.RestoreEnv()
	work := func(context.Context, []string) error {
		fast.Work(std.In, os.Stdout, apps)
		return nil
	}
	debug := func(ctx context.Context, args []string) error {
		passed, err := delve.Run(args[0], terminal.New(std.Out, false), func(t *delve.Task, book *record.Book) error {
			return fast.Debug(ctx, &t.Task, apps, book)
		})
		if err == nil && !passed {
			err = cmdline.Exit{Code: cmdline.Failed}
		}
		return err
	}
	coordinator := &cobra.Command{Use: "coordinator"}
	coordinator.AddCommand(
		cmdline.Worker(sim.FastWorker, "run peers for --fast", 0, work),
		cmdline.Worker(sim.DebugWorker+" FILE", "run peers under a debugger", 1, debug),
	)
	return []*cobra.Command{coordinator}
}

// enterNamespace does nothing here. Only "--runner netns" needs a Linux user namespace, and these
// commands have no such flag.
func enterNamespace(*cobra.Command, []string) error { return nil }
