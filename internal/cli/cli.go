// Package cli is the command line of peerlab. Each command turns flags into a configuration,
// connects the packages that do the work, and runs them.
package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"sync"

	runewidth "github.com/mattn/go-runewidth"
	"github.com/spf13/cobra"
	"google.golang.org/grpc/experimental"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/network"
)

// useNarrowRunes makes go-runewidth count "…" and "─" as one column in Chinese, Japanese and Korean
// locales, too. Terminals draw them that way by default.
var useNarrowRunes = sync.OnceFunc(func() {
	runewidth.DefaultCondition.EastAsianWidth = os.Getenv("RUNEWIDTH_EASTASIAN") == "1"
})

// setBuffers sets gRPC's global buffer pool. It does so only once, because tests call Run in
// parallel.
var setBuffers = sync.OnceFunc(func() { experimental.SetDefaultBufferPool(daemon.Buffers()) })

// Run runs one command line, reports its error, and returns the exit code.
func Run(ctx context.Context, args []string, std cmdline.Stdio, apps []func() app.App) int {
	useNarrowRunes()
	setBuffers()
	out := cmdline.NewOutput(std.Out)
	if !cmdline.IsTerminal(std.Out) { // on a terminal, people see missing output themselves
		std.Out = out
	}
	code, err := run(ctx, args, std, apps)
	writeErr := out.Err()
	if writeErr == nil || errors.Is(err, writeErr) { // nothing failed, or the command has reported the error
		return code
	}
	if path, ok := errors.AsType[*fs.PathError](writeErr); ok {
		writeErr = path.Err
	}
	cmdline.NoticePrinter(std.Err)("error: standard output: %v", writeErr)
	return cmp.Or(code, cmdline.Failed)
}

// run executes the command line, and prints its error, if any. It returns the exit code and the
// error that it has printed.
func run(ctx context.Context, args []string, std cmdline.Stdio, apps []func() app.App) (code int, err error) {
	cmdline.IgnoreQuit()
	// parsed becomes true once cobra has accepted the arguments. An error before that is a usage
	// error.
	parsed := false
	root := newRoot(std, apps)
	// A build that is meant for the simulation may only run the hidden worker commands.
	if err := network.CheckReal(); err != nil {
		if cmd, _, _ := root.Find(args); !cmd.Hidden { // workers are hidden commands
			return cmdline.PrintError(std.Err, cmdline.UsageError(err)), err
		}
	}
	root.PersistentPreRunE = func(cmd *cobra.Command, _ []string) error {
		parsed = true
		if err := enterNamespace(cmd, args); err != nil {
			return err
		}
		_, cmdArgs, _ := root.Find(args)
		warnOfRepeatedFlags(cmd, cmdArgs, cmdline.NoticePrinter(std.Err))
		return nil
	}
	root.SetArgs(args)
	root.SetIn(std.In)
	root.SetOut(std.Out)
	root.SetErr(std.Err)
	err = root.ExecuteContext(ctx)
	if err == nil || parsed {
		return cmdline.PrintError(std.Err, err), err
	}
	code = cmdline.PrintError(std.Err, cmdline.UsageError(usageError(root, args, err)))
	cmd, _, _ := root.Find(args)
	cmdline.NoticePrinter(std.Err)("hint: see %s --help", cmdline.Invocation(cmd))
	// A command may declare its own exit code for usage errors.
	if usageCode, atoiErr := strconv.Atoi(cmd.Annotations[cmdline.UsageCode]); atoiErr == nil {
		code = usageCode
	}
	return code, err
}

func newRoot(std cmdline.Stdio, apps []func() app.App) *cobra.Command {
	root := &cobra.Command{
		Use:   cmdline.ProgramName(),
		Short: "test peer-to-peer and distributed systems",
		Long: cmdline.ProgramName() + " tests peer-to-peer and distributed systems.\n\n" +
			"It simulates Go code and unmodified Linux programs through partitions, crashes and power loss.\n" +
			"It checks safety and liveness, shrinks failures, and reproduces them from a seed. The same tests\n" +
			"run on real processes and containers. Each peer has a console for your own commands.",
		Example: "  peerlab run examples/chaos.lab\n" +
			"  peerlab explore --seeds 1..20 examples/chaos.lab\n" +
			"  peerlab bootstrap\n" +
			"  peerlab peer --bootstrap 127.0.0.1:7700 --name alice",
		Version:       daemon.VersionLine(),
		SilenceUsage:  true,
		SilenceErrors: true,
	}
	root.AddCommand(commands(std, apps)...)
	root.SetUsageFunc(cmdline.UsageFunc(std))
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	for _, c := range root.Commands() {
		switch c.Name() {
		case "help":
			c.Short = "show the help of a command"
		case "completion":
			c.Short = "print a completion script for your shell"
		}
	}
	cmdline.GroupCommands(root, "Peers and discovery", "bootstrap", "peer")
	cmdline.GroupCommands(root, "Consoles", "console", "lab")
	cmdline.GroupCommands(root, "Testing", "run", "explore", "check", "new", "fmt", "debug", "report", "study",
		"predict", "maelstrom", "coordinator", "supervise")
	cmdline.GroupCommands(root, "Production", "certs")
	cmdline.GroupCommands(root, "This program", "completion", "version")
	cmdline.NameProgram(root)
	return root
}

func newVersion(std cmdline.Stdio) *cobra.Command {
	return &cobra.Command{
		Use: "version", Short: "print the version of this program", Example: "  peerlab version", Args: cmdline.Operands(0, 0),
		RunE: func(*cobra.Command, []string) error {
			_, err := fmt.Fprintln(std.Out, cmdline.ProgramName(), daemon.VersionLine())
			return err
		},
	}
}
