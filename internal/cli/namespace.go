//go:build !wasip1 && !peerlab_native && !peerlab_seeded

package cli

import (
	"os"
	"slices"

	"github.com/spf13/cobra"

	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/system/netns"
)

// enterNamespace gets the privileges that "--runner netns" needs to create network namespaces. If
// this process lacks them, it runs the same command line again as a child in a new user namespace,
// waits for the child, and returns its exit code as a cmdline.Exit. It returns nil if this process
// should go on and run the command itself.
func enterNamespace(cmd *cobra.Command, args []string) error {
	flagIs := func(name, value string) bool {
		flag := cmd.Flags().Lookup(name)
		return flag != nil && flag.Value.String() == value
	}
	if !flagIs("runner", "netns") && !flagIs("netns", "true") {
		return nil
	}
	// The child would get os.Args. If a Go caller has passed other arguments, the child would run a
	// different command, so none is started.
	if !slices.Equal(args, os.Args[max(len(os.Args)-len(args), 0):]) {
		return nil
	}
	// The argument says whether the command opens a prompt, as "lab", --keep and --step do.
	code, ranInChild, err := netns.Enter(cmd.Name() == "lab" || flagIs("keep", "true") || flagIs("step", "true"))
	switch {
	case ranInChild:
		return cmdline.Exit{Code: code}
	case err != nil && cmd.Name() == "check":
		return cmdline.UsageError(err)
	}
	return err
}
