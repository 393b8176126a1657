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

const isGuest = true

// commands returns the commands that run in the machines of a simulation. With fewer packages, these
// start faster.
func commands(std cmdline.Stdio, apps []func() app.App) []*cobra.Command {
	return []*cobra.Command{newPeer(std, apps), {
		Use: sim.InsideCommand, Short: "run a suite in the coordinator's machine",
		RunE: func(cmd *cobra.Command, _ []string) error { return inside.Run(cmd.Context(), apps) },
	}}
}

// enterNamespace does nothing, because these commands have no runner.
func enterNamespace(*cobra.Command, []string) error { return nil }

// superviseContainer always fails, because a simulated machine has no supervisor.
func superviseContainer(context.Context, cmdline.Stdio, *peerFlags) error {
	return errors.ErrUnsupported
}
