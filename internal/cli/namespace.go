//go:build !wasip1 && !peerlab_native && !peerlab_seeded

package cli

import (
	"os"
	"slices"

	"github.com/spf13/cobra"

	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/system/netns"
)

// enterNamespace runs a command with --runner netns in a user namespace, unless this process has the
// rights for that runner. It returns nil if this process is to run the command itself.
func enterNamespace(cmd *cobra.Command, args []string) error {
	is := func(name, value string) bool {
		flag := cmd.Flags().Lookup(name)
		return flag != nil && flag.Value.String() == value
	}
	if !is("runner", "netns") && !is("netns", "true") {
		return nil
	}
	// Starting this program again repeats the command only if it came from the command line.
	if !slices.Equal(args, os.Args[max(len(os.Args)-len(args), 0):]) {
		return nil
	}
	code, done, err := netns.Enter(cmd.Name() == "lab" || is("keep", "true") || is("step", "true"))
	switch {
	case done:
		return cmdline.Exit{Code: code}
	case err != nil && cmd.Name() == "check":
		return cmdline.UsageError(err)
	}
	return err
}
