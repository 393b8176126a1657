package maelstrom

import (
	"context"
	"fmt"
	"net"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/cli/coordinator"
)

// serveCommand is the command "maelstrom serve".
type serveCommand struct {
	std    cmdline.Stdio
	common cmdline.Common
	host   string
	port   uint16
}

func newServe(std cmdline.Stdio) *cobra.Command {
	s := &serveCommand{std: std}
	cmd := &cobra.Command{
		Use:   "serve",
		Short: "show past runs in a browser",
		Long: "Shows the runs in the directory \"store\", with verdicts and files, until Ctrl-C. A host that other\n" +
			"machines can reach needs TLS and a token, or --insecure.",
		Example:     "  peerlab maelstrom serve\n  peerlab maelstrom serve --port 8081",
		Args:        cmdline.Operands(0, 0),
		Annotations: map[string]string{cmdline.UsageCode: strconv.Itoa(exitUsage)},
		RunE:        func(cmd *cobra.Command, _ []string) error { return s.serve(cmd.Context()) },
	}
	cmd.Flags().StringVarP(&s.host, "host", "b", "127.0.0.1", "listen at this `HOST`")
	cmd.Flags().Uint16VarP(&s.port, "port", "p", 8080, "listen at this `PORT`; 0 picks a free one")
	s.common.Add(cmd)
	return cmd
}

func (s *serveCommand) serve(ctx context.Context) error {
	logs, err := s.common.Logs(s.std.Err, cmdline.IsTerminal(s.std.Err))
	if err != nil {
		return err
	}
	security, err := s.common.Load()
	if err != nil {
		return err
	}
	addr := net.JoinHostPort(strings.Trim(s.host, "[]"), strconv.Itoa(int(s.port)))
	if err := security.CheckBind("--host", addr); err != nil {
		return cmdline.Exit{Code: exitUsage, Err: err}
	}
	ctx, stop := cmdline.UntilSignal(ctx, nil, logs, security, false)
	defer stop()
	server, err := coordinator.ServePages(ctx, security, "--host and --port", addr, storePages(storeDir), logs.Logger())
	if err != nil {
		return err
	}
	_, _ = fmt.Fprintf(s.std.Out, "serving runs on %s: %s/\n", server.Addr(), server.URL())
	<-ctx.Done()
	return coordinator.ClosePages(server)
}
