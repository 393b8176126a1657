//go:build !peerlab_seeded

package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"google.golang.org/grpc"

	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/config"
	"peerlab.example/peerlab/internal/console"
	"peerlab.example/peerlab/internal/console/term"
	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/peer/workbench"
	consolev1 "peerlab.example/peerlab/proto/peerlab/console/v1"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
	membershipv1 "peerlab.example/peerlab/proto/peerlab/membership/v1"
	nodev1 "peerlab.example/peerlab/proto/peerlab/node/v1"
)

// connectTimeout is how long a console waits for its peer.
const connectTimeout = 5 * time.Second

type consoleFlags struct {
	cmdline.Common
	exec, file string
	scripted   bool // exec or file is set, even if empty
}

func newConsole(std cmdline.Stdio) *cobra.Command {
	var f consoleFlags
	cmd := &cobra.Command{
		Use:   "console ADDR",
		Short: "open the console of a running peer",
		Long: "Opens a console on the peer at ADDR, the gRPC address that the peer prints when it starts. The peer\n" +
			"keeps running when the console exits. Without a terminal, commands come from standard input.",
		Example: "  peerlab console 127.0.0.1:7801\n  peerlab console 127.0.0.1:7801 -e 'member list' --output json",
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) > 1 {
				return fmt.Errorf("unexpected %q: expected only one ADDR; pass commands in quotes after -e", args[1])
			}
			return cmdline.Operands(1, 1)(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			f.scripted = cmd.Flags().Changed("exec") || cmd.Flags().Changed("file")
			return runConsole(cmd.Context(), std, &f, args[0])
		},
	}
	f.AddSettings(cmd, config.New("peerlab console", append(workbench.ConsoleFields(), workbench.CommonFields("warn")...), nil))
	addScriptFlags(cmd.Flags(), &f.exec, &f.file)
	cmdline.Exclusive(cmd, "exec", "file")
	return cmd
}

// addScriptFlags adds the flags for commands that run without a prompt.
func addScriptFlags(flags *pflag.FlagSet, exec, file *string) {
	flags.VarP((*multilineFlag)(exec), "exec", "e", "run `COMMANDS`, separated by ; or newlines, and exit")
	flags.FuncP("file", "f", "run the commands in `FILE`, and exit", func(name string) error {
		if name == "" {
			return errors.New("missing file name")
		}
		if *file != "" {
			return errors.New("only one file can be given")
		}
		*file = name
		return nil
	})
}

// multilineFlag is the value of a repeatable flag. Each use adds a line.
type multilineFlag string

func (l *multilineFlag) String() string { return string(*l) }
func (*multilineFlag) Type() string     { return "lines" }

func (l *multilineFlag) Set(text string) error {
	if *l != "" {
		*l += "\n"
	}
	*l += multilineFlag(text)
	return nil
}

func runConsole(ctx context.Context, std cmdline.Stdio, f *consoleFlags, addr string) (err error) {
	security, err := f.Load()
	if err != nil {
		return err
	}
	conn, err := daemon.Dial(network.System(), security, addr)
	if err != nil {
		return cmdline.UsageError(err)
	}
	defer func() { err = errors.Join(err, conn.Close()) }()
	interactive := !f.scripted && term.Available()
	ctx, stop := cmdline.UntilSignal(ctx, std.Out, nil, nil, interactive)
	defer stop()
	name, err := fetchPeerName(ctx, conn, addr)
	if err != nil {
		return err
	}
	engine, err := console.NewRemote(ctx, consolev1.NewConsoleServiceClient(conn))
	if err != nil {
		return cmdline.UnreachableError(err)
	}
	output := console.NewOutput(std.Out, std.Err)
	session := console.NewSession(console.SessionConfig{
		Engine: engine, Output: output,
		Events:      console.ClientEvents(eventv1.NewEventServiceClient(conn)),
		Interactive: interactive, KeepGoing: f.Bool("keep-going"),
	})
	defer session.Close()
	_ = session.SetOption("output", f.Get("output")) // always a valid format
	var view remotePromptState
	view.state.Store("")
	prompt := func() (text string, alarm bool) {
		return name + "@" + addr + view.state.Load().(string) + promptEnd(session), view.alarm.Load()
	}
	if interactive {
		peer := membershipv1.NewMembershipServiceClient(conn)
		// Refresh the prompt in the background. The deferred call stops that.
		defer sleep.Repeat(ctx, promptRefreshInterval, func(ctx context.Context) { view.refresh(ctx, peer) })()
		first, done := context.WithTimeout(ctx, connectTimeout)
		defer done()
		// Subscribe to the events that the peer shows to its user, such as chat messages.
		if err := session.FollowShown(first); err != nil {
			return err
		}
		session.History = newHistory()
		err = term.Run(ctx, session, prompt, cmdline.Colored(f.Get("color"), cmdline.IsTerminal(std.Out)))
	} else {
		err = runLines(ctx, session, prompt, std.In, f.scripted, f.exec, f.file)
	}
	return cmp.Or(cmdline.Interrupted(ctx), err)
}

// fetchPeerName returns the name of the peer at the other end of conn, or an error if that is not a
// peer.
func fetchPeerName(ctx context.Context, conn *grpc.ClientConn, addr string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	who, err := nodev1.NewNodeServiceClient(conn).Version(ctx, &nodev1.VersionRequest{})
	if err != nil {
		return "", cmdline.UnreachableError(fmt.Errorf("no peer answers at %s: %s", addr, explainConnectError(err)))
	}
	if who.GetRole() != "peer" {
		return "", cmdline.UsageError(fmt.Errorf("%s is the address of a %s, but only peers have a console", addr, who.GetRole()))
	}
	return who.GetName(), nil
}

// explainConnectError explains why the first call failed. If the other side accepted the connection
// and closed it, the cause is ambiguous: it may be a gossip port, a server that requires TLS, or a
// proxy whose peer has exited.
func explainConnectError(err error) string {
	if daemon.HungUp(err) {
		return daemon.ErrMayRequireTLS.Error() + `. If you took the address from "member list", use the column RPC, not ADDRESS`
	}
	return daemon.Reason(err)
}

// promptEnd returns the last characters of a prompt, which show how typed lines are read: as code
// in the named language (code mode), as chat messages (talk mode), or as commands.
func promptEnd(s *console.Session) string {
	if name := s.CodeMode(); name != "" {
		return " " + name + "> "
	}
	if s.Talking() {
		return " talk> "
	}
	return "> "
}

// runLines runs the commands from -e or -f if scripted is set, and otherwise from standard input. A
// person may type them there, for example with TERM=dumb, in Windows, or before "| tee log".
func runLines(
	ctx context.Context, session *console.Session, prompt term.Prompt, in *os.File, scripted bool, exec, file string,
) error {
	out := session.Output.Command()
	switch {
	case !scripted && cmdline.IsTerminal(in):
		return session.RunPlain(ctx, in, func() string {
			text, _ := prompt()
			return text
		})
	case !scripted:
		return session.RunScript(ctx, "stdin", in, out)
	case file == "":
		return session.RunLines(ctx, "-e", exec, out)
	}
	f, err := console.OpenScript(file)
	if err != nil {
		return cmdline.UsageError(fmt.Errorf("--file: %w", err))
	}
	defer func() { _ = f.Close() }()
	return session.RunScript(ctx, file, f, out)
}

const (
	// promptRefreshInterval is the time between updates of the prompt of a remote console.
	promptRefreshInterval = time.Second
	// promptRefreshTimeout is how long a peer may take to answer before it counts as gone.
	promptRefreshTimeout = 2 * time.Second
)

// remotePromptState holds what the prompt of a remote console shows about its peer.
type remotePromptState struct {
	state atomic.Value // a string such as " (2 alive)"
	alarm atomic.Bool  // a member is suspected, or the peer is gone
}

// refresh asks the peer for its members, and updates the state.
func (v *remotePromptState) refresh(ctx context.Context, client membershipv1.MembershipServiceClient) {
	ctx, cancel := context.WithTimeout(ctx, promptRefreshTimeout)
	defer cancel()
	r, err := client.ListMembers(ctx, &membershipv1.ListMembersRequest{})
	members := map[membershipv1.State]int{}
	for _, m := range r.GetMembers() {
		members[m.GetState()]++
	}
	suspected := members[membershipv1.State_STATE_SUSPECT]
	state := ""
	if err != nil {
		state = " (gone)"
	} else if alive := members[membershipv1.State_STATE_ALIVE] + suspected; alive > 0 {
		state = fmt.Sprintf(" (%d alive)", alive)
	}
	v.state.Store(state)
	v.alarm.Store(err != nil || suspected > 0)
}
