package maelstrom

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/cli/coordinator"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/native"
	"peerlab.example/peerlab/internal/system/gobuild"
)

// exploreCommand implements "maelstrom explore". It generates the same suite (test script) as
// "maelstrom test", and simulates it with many seeds to find a failure.
type exploreCommand struct {
	test   testCommand
	search coordinator.Search
}

// searchFlags are the flags of "peerlab explore" that also work here. Maelstrom has its own --latency.
var searchFlags = []string{"seeds", "for", "shrink", "until-failure", "jobs", "out", "fast", "guest"}

func newExplore(std cmdline.Stdio, apps []func() app.App) *cobra.Command {
	e := &exploreCommand{test: testCommand{std: std, apps: apps}}
	cmd := &cobra.Command{
		Use:   "explore --bin FILE [-- ARGUMENT…]",
		Short: "search for seeds that make a node fail",
		Long: "Simulates \"maelstrom test\" once for each seed, with the faults of --nemesis. It shrinks the fault\n" +
			"schedule of a failure, and writes a suite that reproduces it. A node that is not in Go needs --fast.\n\n" +
			"Exit codes: 0 all runs are valid, 1 otherwise, 254 invalid flag.",
		Example:     "  peerlab maelstrom explore --fast -w broadcast --bin . --time-limit 20 --nemesis partition",
		Annotations: map[string]string{cmdline.UsageCode: strconv.Itoa(exitUsage)},
		RunE: func(cmd *cobra.Command, args []string) error {
			err := e.run(cmd, args)
			if exit, ok := errors.AsType[cmdline.Exit](err); ok && exit.Code == cmdline.Usage {
				return cmdline.Exit{Code: exitUsage, Err: exit.Err}
			}
			return err
		},
	}
	e.test.addFlags(cmd.Flags())
	all := pflag.NewFlagSet("", pflag.ContinueOnError)
	e.search.AddFlags(all)
	for _, name := range searchFlags {
		cmd.Flags().AddFlag(all.Lookup(name))
		all.Lookup(name).Annotations = cmdline.Heading("search")
	}
	return cmd
}

func (e *exploreCommand) run(cmd *cobra.Command, args []string) error {
	t := &e.test
	text, err := t.suiteText(cmd.Flags(), args)
	if err != nil {
		return cmdline.UsageError(err)
	}
	if t.print {
		_, err := fmt.Fprint(t.std.Out, text)
		return err
	}
	if err := e.search.Check(cmd); err != nil {
		return err
	}
	for _, name := range []string{"log-stderr", "log-net-send", "log-net-recv", "test-count"} {
		if cmd.Flags().Changed(name) {
			cmdline.NoticePrinter(t.std.Err)("hint: --%s has no effect in a search", name)
		}
	}
	if len(t.nemesis) == 0 {
		e.search.IgnoreOut() // --out is for shrunk fault schedules, and there are none
	}
	again := func(seed uint64) string { return e.reproduceCommand(cmd, args, seed) }
	err = e.search.Do(cmd.Context(), t.std, t.apps, t.generatedSuite(text, again))
	// If the node is not Go source, only native simulation can run it. Where this system lacks
	// that, suggest real nodes.
	if exit, ok := errors.AsType[cmdline.Exit](err); ok && exit.Code == cmdline.Usage && native.Check() != nil {
		if _, noSource := gobuild.Find(cmd.Context(), t.bin, "."); noSource != nil {
			cmdline.NoticePrinter(t.std.Err)(realNodesHint, cmdline.Executable())
		}
	}
	return err
}

// realNodesHint is printed if this system cannot simulate the node. This command has no --runner.
const realNodesHint = "hint: to search with real nodes, add --print-suite > nodes.lab, and then use: %s explore --runner process nodes.lab"

// reproduceCommand returns the command "maelstrom test" that repeats the run of a seed.
func (*exploreCommand) reproduceCommand(cmd *cobra.Command, args []string, seed uint64) string {
	runner := []string{"--runner", sim.RunnerName}
	// Where native machines cannot run, --fast has fallen back to WebAssembly.
	if fast, _ := cmd.Flags().GetBool("fast"); fast && native.Check() == nil {
		runner = []string{"--fast"}
	}
	words := slices.Concat([]string{"maelstrom", "test"}, runner, []string{"--seed", strconv.FormatUint(seed, 10)})
	cmd.Flags().Visit(func(f *pflag.Flag) {
		// Copy the flags that affect a single run.
		if !slices.Contains(searchFlags, f.Name) && f.Name != "test-count" {
			words = append(words, "--"+f.Name+"="+strings.Trim(f.Value.String(), "[]"))
		}
	})
	if len(args) > 0 {
		words = append(append(words, "--"), args...)
	}
	return cmdline.Executable() + " " + phrase.ShellWords(words...)
}
