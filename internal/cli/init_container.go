//go:build !wasip1 && !peerlab_native && !peerlab_seeded

package cli

import (
	"errors"
	"io"
	"os"

	"github.com/spf13/cobra"

	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/system/supervisor"
)

// newCopySelf returns the hidden command with which an init container puts this program into a
// volume, for a container whose image has no peerlab. Saved manifests depend on its name.
func newCopySelf() *cobra.Command {
	return &cobra.Command{
		Use: "copy-self FILE", Short: "copy this program to a file", Hidden: true, Args: cmdline.Operands(1, 1),
		RunE: func(_ *cobra.Command, args []string) error { return copySelf(args[0]) },
	}
}

// newNoteUser returns the hidden command with which an init container tells the supervisor the USER
// of its image. Saved manifests depend on its name.
func newNoteUser() *cobra.Command {
	return &cobra.Command{
		Use: "note-user FILE", Short: "write the current UID and GID to a file", Hidden: true, Args: cmdline.Operands(1, 1),
		RunE: func(_ *cobra.Command, args []string) error { return supervisor.NoteUser(args[0]) },
	}
}

func copySelf(path string) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	from, err := os.Open(self)
	if err != nil {
		return err
	}
	defer from.Close()
	to, err := os.OpenFile(path, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o755) //nolint:gosec // other users run it
	if err != nil {
		return err
	}
	_, err = io.Copy(to, from)
	return errors.Join(err, to.Close())
}
