//go:build wasip1 || peerlab_native

package cli

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/inside"
)

// This file is part of the guest: the build of peerlab that runs on the machines of a
// simulation. It replaces commands.go, and has stubs for what only a real machine can do.

const isGuest = true

// commands returns the two commands that simulated machines need: one runs a peer, and one runs the
// test suite. Leaving out the other commands, and so their packages, makes each machine start
// faster.
func commands(std cmdline.Stdio, apps []func() app.App) []*cobra.Command {
	return []*cobra.Command{newPeer(std, apps), {
		Use: sim.InsideCommand, Short: "run a suite in the coordinator's machine",
		RunE: func(cmd *cobra.Command, _ []string) error { return inside.Run(cmd.Context(), apps) },
	}}
}

// enterNamespace does nothing here. Only "--runner netns" needs a Linux user namespace, and these
// commands have no such flag.
func enterNamespace(*cobra.Command, []string) error { return nil }

// superviseContainer always fails, because a simulated machine has no supervisor.
func superviseContainer(context.Context, cmdline.Stdio, *peerFlags) error {
	return errors.ErrUnsupported
}
