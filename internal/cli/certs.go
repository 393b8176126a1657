//go:build !wasip1 && !peerlab_native && !peerlab_seeded

package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"github.com/spf13/cobra"

	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/daemon"
)

func newCerts(std cmdline.Stdio) *cobra.Command {
	var c daemon.CertsConfig
	cmd := &cobra.Command{
		Use:   "certs NAME…",
		Short: "create TLS certificates",
		Long: "Makes a certificate and a key for each name, NAME.crt and NAME.key, and a CA that signs them if the\n" +
			"directory has none. Certificates work for both ends of TLS, on loopback and for each --host.\n" +
			"Keep ca.key secret: it can sign more certificates, and no peer or service needs it.",
		Example: "  peerlab certs bootstrap alice bob\n" +
			"  peerlab certs --dir /etc/peerlab --host bootstrap.example,192.0.2.7 bootstrap",
		Args: cmdline.Operands(1, cmdline.Many),
		RunE: func(_ *cobra.Command, names []string) error {
			c.Names = names
			written, err := daemon.MakeCerts(c)
			if err != nil {
				return certsError(err)
			}
			for _, path := range written {
				_, _ = fmt.Fprintln(std.Out, "wrote", path)
			}
			for _, name := range names {
				path := filepath.Join(c.Dir, name)
				_, _ = fmt.Fprintf(std.Out, "%s: --tls-cert %s.crt --tls-key %s.key --tls-ca %s\n",
					name, path, path, filepath.Join(c.Dir, "ca.crt"))
			}
			return nil
		},
	}
	f := cmd.Flags()
	f.StringVar(&c.Dir, "dir", "certs", "write the files to `DIR`")
	f.StringSliceVar(&c.Hosts, "host", nil,
		"make the certificates valid for these `HOSTS` too: names or IP addresses, separated by commas")
	f.IntVar(&c.Days, "days", 365, fmt.Sprintf("validity of the certificates in days, up to %d", daemon.MaxCertDays))
	f.BoolVar(&c.Force, "force", false, "replace existing certificates, but not the CA")
	f.BoolVar(&c.NewCA, "new-ca", false, "replace the CA; existing certificates stop working")
	return cmd
}

// certsError tells users how to replace existing files. All errors except failed file operations
// get the exit code Usage.
func certsError(err error) error {
	if errors.Is(err, fs.ErrExist) {
		return cmdline.UsageError(fmt.Errorf("%w; replace it with --force", err))
	}
	if _, ok := errors.AsType[*fs.PathError](err); ok {
		return err
	}
	return cmdline.UsageError(err)
}
