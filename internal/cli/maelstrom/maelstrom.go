// Package maelstrom has the commands of "peerlab maelstrom". They turn Maelstrom's flags into a
// suite, and its runs into Maelstrom's files.
package maelstrom

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/cli/coordinator"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testcoord/workload"
)

// Exit codes of "maelstrom test", in addition to 0 and 1. They are those of Maelstrom.
const (
	exitUnknown = 2
	exitUsage   = 254
)

// testCommand implements "maelstrom test", which generates a suite and runs it. Its fields hold the
// flags, except those that configure the workload.
type testCommand struct {
	std           cmdline.Stdio
	apps          []func() app.App
	run           coordinator.Run
	workload, bin string
	nodes         nodeFlags
	// files and visible become the header lines with these names.
	files, visible []string
	// count is the number of runs.
	count    int
	nemesis  []string // kinds of faults
	interval float64  // the mean time between the beginnings and ends of faults, in seconds
	// These are the flags --print-suite, --log-stderr, --log-net-send and --log-net-recv.
	print, stderr, sent, received bool
}

// New returns the command that runs Maelstrom's tests.
func New(std cmdline.Stdio, apps []func() app.App) *cobra.Command {
	root := &cobra.Command{
		Use: "maelstrom", Short: "test nodes in any language", Args: cobra.NoArgs,
		Long: "Tests programs that speak the Maelstrom protocol, such as solutions of the exercises\n" +
			"Gossip Glomers.",
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	t := &testCommand{std: std, apps: apps}
	cmd := &cobra.Command{
		Use:   "test --bin FILE [-- ARGUMENT…]",
		Short: "test a program with a workload",
		Long: "Starts several nodes of a program, sends them requests, and checks the responses. The flags\n" +
			"are those of \"maelstrom test\". Each run leaves its results in store/latest.\n\n" +
			"Exit codes: 0 valid, 1 invalid, 2 unknown, 254 invalid flag.",
		Example: "  peerlab maelstrom test --fast -w echo --bin ./echo.py --node-count 1 --time-limit 10\n" +
			"  peerlab maelstrom test -w broadcast --bin ./broadcast --time-limit 20 --rate 10 --nemesis partition",
		Annotations: map[string]string{cmdline.UsageCode: strconv.Itoa(exitUsage)},
		RunE:        t.test,
	}
	t.addFlags(cmd.Flags())
	cmdline.GroupFlags(cmd, "test")
	t.run.AddFlags(cmd.Flags())
	root.AddCommand(cmd, newServe(std), newExplore(std, apps))
	return root
}

func (t *testCommand) addFlags(flags *pflag.FlagSet) {
	flags.SortFlags = false
	flags.StringVarP(&t.workload, "workload", "w", "lin-kv", strings.Join(workload.Names(), ", "))
	flags.StringVar(&t.bin, "bin", "", "node executable (required)")
	flags.StringSliceVar(&t.files, "files", nil, "`PATHS` to copy into each node's directory, such as .")
	flags.StringSliceVar(&t.visible, "visible", nil, "`PATHS` and programs that nodes may use with --fast")
	t.nodes.add(flags)
	flags.IntVar(&t.count, "test-count", 1, "number of runs; stops at the first that is not valid")
	for _, s := range workload.All() {
		flags.String(s.Name, s.Default, s.Help)
	}
	flags.StringSliceVar(&t.nemesis, "nemesis", nil, "faults: "+strings.Join(nemeses, ", "))
	flags.Float64Var(&t.interval, "nemesis-interval", 10, "mean `seconds` between nemesis operations")
	flags.BoolVar(&t.stderr, "log-stderr", false, "show what nodes write to standard error")
	flags.BoolVar(&t.sent, "log-net-send", false, "show all messages")
	flags.BoolVar(&t.received, "log-net-recv", false, "the same")
	flags.BoolVar(&t.print, "print-suite", false, "print the suite that this command runs, and exit")
}

// test runs the command. Its exit codes are those of Maelstrom.
func (t *testCommand) test(cmd *cobra.Command, args []string) error {
	text, err := t.suiteText(cmd.Flags(), args)
	if err != nil {
		return cmdline.Exit{Code: exitUsage, Err: err}
	}
	if t.count < 1 || t.count > 1_000_000 {
		return cmdline.Exit{Code: exitUsage, Err: fmt.Errorf("--test-count %d: must be between 1 and 1000000", t.count)}
	}
	if t.print {
		_, err := fmt.Fprint(t.std.Out, text)
		return err
	}
	if t.stderr {
		t.run.Echo = t.std.Out
	}
	if t.sent || t.received {
		t.run.Messages = t.std.Out
	}
	saved := &store{root: storeDir, say: cmdline.NoticePrinter(t.std.Err)}
	t.run.Rounds, t.run.Store = t.count, saved
	err = t.run.Do(cmd, t.std, t.apps, t.generatedSuite(text, func(seed uint64) string {
		return reproduceTestCommand(cmd, args, seed)
	}))
	exit, ok := errors.AsType[cmdline.Exit](err)
	switch {
	case saved.undecided && ok && exit.Code == cmdline.Failed:
		return cmdline.Exit{Code: exitUnknown}
	case ok && exit.Code == cmdline.Usage:
		return cmdline.Exit{Code: exitUsage, Err: exit.Err}
	}
	return err
}

// generatedSuite wraps the text of the suite for package coordinator. again returns the command
// that reproduces a run.
func (t *testCommand) generatedSuite(text string, again func(seed uint64) string) coordinator.GeneratedSuite {
	return coordinator.GeneratedSuite{
		File: t.workload + ".lab", Text: text, Strict: true, Outputs: savedRuns(storeDir), Again: again,
	}
}

// reproduceTestCommand returns the command line that repeats the run with a seed.
func reproduceTestCommand(cmd *cobra.Command, args []string, seed uint64) string {
	var words []string
	cmd.Flags().Visit(func(f *pflag.Flag) {
		if f.Name != "seed" && f.Name != "test-count" {
			words = append(words, "--"+f.Name+"="+strings.Trim(f.Value.String(), "[]"))
		}
	})
	words = append(words, fmt.Sprint("--seed=", seed))
	if len(args) > 0 {
		words = append(append(words, "--"), args...)
	}
	return cmdline.Invocation(cmd) + " " + phrase.ShellWords(words...)
}
