package coordinator

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/testcoord/record"
	"peerlab.example/peerlab/internal/testcoord/runner/docker"
	"peerlab.example/peerlab/internal/workload"
)

// Exit codes of "maelstrom test", in addition to 0 and 1. They are those of Maelstrom.
const (
	exitUnknown = 2
	exitUsage   = 254
)

// maelstromTest is the command "maelstrom test", which runs a suite. It has the flags that are no
// settings of the workload.
type maelstromTest struct {
	std                           cmdline.Stdio
	apps                          []func() app.App
	suites                        runFlags
	workload, bin                 string
	nodes                         int
	nemesis                       []string // kinds of faults
	interval                      float64  // the mean time between the beginnings and ends of faults, in seconds
	print, stderr, sent, received bool
}

// NewMaelstrom returns the command that runs Maelstrom's tests.
func NewMaelstrom(std cmdline.Stdio, apps []func() app.App) *cobra.Command {
	root := &cobra.Command{
		Use: "maelstrom", Short: "test nodes in any language", Args: cobra.NoArgs,
		Long: "Tests programs that speak the protocol of Maelstrom, such as solutions of the exercises\n" +
			"Gossip Glomers.",
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	t := &maelstromTest{std: std, apps: apps}
	cmd := &cobra.Command{
		Use:   "test --bin FILE [-- ARGUMENT…]",
		Short: "test a program with a workload",
		Long: "Starts a program several times, sends requests to these nodes, and judges the answers. The flags\n" +
			"are those of \"maelstrom test\".\n\n" +
			"Exit codes: 0 valid, 1 invalid, 2 unknown, 254 a flag is wrong.",
		Example: "  peerlab maelstrom test -w echo --bin ./echo.py --node-count 1 --time-limit 10\n" +
			"  peerlab maelstrom test -w broadcast --bin ./broadcast --time-limit 20 --rate 10 --nemesis partition",
		Annotations: map[string]string{cmdline.UsageCode: strconv.Itoa(exitUsage)},
		RunE:        t.test,
	}
	t.addFlags(cmd.Flags())
	t.suites.addFew(cmd.Flags())
	root.AddCommand(cmd, newMaelstromExplore(std, apps))
	return root
}

func (t *maelstromTest) addFlags(flags *pflag.FlagSet) {
	flags.SortFlags = false
	flags.StringVarP(&t.workload, "workload", "w", "lin-kv", strings.Join(workload.Names(), ", "))
	flags.StringVar(&t.bin, "bin", "", "program of a node (required)")
	flags.IntVar(&t.nodes, "node-count", 5, "number of nodes")
	for _, s := range workload.All() {
		flags.String(s.Name, s.Default, s.Help)
	}
	flags.StringSliceVar(&t.nemesis, "nemesis", nil, "faults: "+strings.Join(nemeses, ", "))
	flags.Float64Var(&t.interval, "nemesis-interval", 10, "mean `seconds` between the beginnings and ends of faults")
	flags.BoolVar(&t.stderr, "log-stderr", false, "show what nodes write to standard error")
	flags.BoolVar(&t.sent, "log-net-send", false, "show all messages")
	flags.BoolVar(&t.received, "log-net-recv", false, "the same")
	flags.BoolVar(&t.print, "print-suite", false, "print the suite that this command runs, and end")
}

// test runs the command. Its exit codes are those of Maelstrom.
func (t *maelstromTest) test(cmd *cobra.Command, args []string) error {
	if !cmd.Flags().Changed("seed") { // the same seed determines the faults and the run
		_ = cmd.Flags().Set("seed", strconv.FormatUint(uint64(rand.Uint32()), 10)) // a valid number
	}
	text, err := t.suite(cmd.Flags(), args)
	if err != nil {
		return cmdline.Exit{Code: exitUsage, Err: err}
	}
	if t.print {
		_, err := fmt.Fprint(t.std.Out, text)
		return err
	}
	if t.stderr {
		t.suites.Echo = t.std.Out
	}
	if t.sent || t.received {
		t.suites.Messages = t.std.Out
	}
	t.suites.again = repeatCommand(cmd, args)
	unknown := false
	t.suites.ended = func(r *record.Run) {
		unknown = len(r.Problems) == 0 && slices.ContainsFunc(r.Steps, func(s record.Step) bool {
			return strings.HasPrefix(s.Err, string(workload.NoVerdict))
		})
	}
	err = t.run(cmd, text)
	exit, ok := errors.AsType[cmdline.Exit](err)
	switch {
	case unknown && err != nil:
		return cmdline.Exit{Code: exitUnknown}
	case ok && exit.Code == cmdline.Usage:
		return cmdline.Exit{Code: exitUsage, Err: exit.Err}
	}
	return err
}

// run runs the suite with this text.
func (t *maelstromTest) run(cmd *cobra.Command, text string) error {
	f := &t.suites
	if err := f.common.FromEnvironment(cmd); err != nil {
		return err
	}
	if err := f.choose(cmd.Flags()); err != nil {
		return err
	}
	f.source = []byte(text)
	return runSuites(cmd.Context(), t.std, f, t.apps, []string{t.workload + ".lab"})
}

// suite returns the suite for the flags.
func (t *maelstromTest) suite(flags *pflag.FlagSet, args []string) (string, error) {
	s, err := workload.New(t.workload)
	if err != nil {
		return "", err
	}
	line := []string{"workload", t.workload}
	for _, one := range workload.All() {
		value := flags.Lookup(one.Name).Value.String()
		if err := s.Set(one.Name, value); err != nil {
			return "", fmt.Errorf("--%w", err)
		}
		if value != one.Default {
			line = append(line, one.Name, value)
		}
	}
	switch {
	case t.bin == "":
		return "", errors.New("--bin is missing: the program of a node, such as --bin ./echo.py")
	case t.nodes < 1 || t.nodes > 1000:
		return "", fmt.Errorf("--node-count %d: must be between 1 and 1000", t.nodes)
	}
	if err := cmp.Or(s.Check(t.nodes), t.checkNemesis(s.Length)); err != nil {
		return "", err
	}
	if flags.Changed("nemesis-interval") && !flags.Changed("nemesis") {
		cmdline.Say(t.std.Err)("hint: --nemesis-interval has no effect without --nemesis, such as --nemesis partition")
	}
	bin, err := t.program()
	if err != nil {
		return "", err
	}
	first := 1 // without --node-count, Maelstrom counts from 1
	if flags.Changed("node-count") {
		first = 0
	}
	var names []string
	for i := range t.nodes {
		names = append(names, fmt.Sprint("n", first+i))
	}
	quoted := func(words ...string) string { return strings.Join(command.Each(words, command.Quote), " ") }
	out := []string{
		"program " + quoted(append([]string{bin}, args...)...), "peers   " + strings.Join(names, " "), "", quoted(line...) + " &",
	}
	out = append(out, t.chaos(s.Length)...)
	return strings.Join(append(out, "wait"), "\n") + "\n", nil
}

// program returns the path of the node for the suite. For containers it is relative, because an absolute
// path would be one in the image.
func (t *maelstromTest) program() (string, error) {
	bin, err := filepath.Abs(t.bin)
	if err != nil || t.suites.name != docker.Name {
		return bin, err
	}
	here, err := filepath.Abs(".")
	if err == nil {
		bin, err = filepath.Rel(here, bin)
	}
	return "./" + filepath.ToSlash(bin), err
}

// nemeses are the kinds of faults that Maelstrom has.
var nemeses = []string{"kill", "partition", "pause"}

// checkNemesis returns an error if the flags for faults do not fit a run of this length.
func (t *maelstromTest) checkNemesis(length time.Duration) error {
	t.nemesis = slices.DeleteFunc(command.Each(t.nemesis, strings.TrimSpace), func(k string) bool { return k == "" || k == "none" })
	for _, kind := range t.nemesis {
		if !slices.Contains(nemeses, kind) {
			return fmt.Errorf("--nemesis %q: use %s, or several with commas", kind, strings.Join(nemeses, ", "))
		}
	}
	const most = 5000 // changes of one kind
	least := max(0.001, length.Seconds()/most)
	if len(t.nemesis) == 0 || t.interval >= least && t.interval <= 1e6 {
		return nil
	}
	return fmt.Errorf("--nemesis-interval %g: must be between %g and 1000000 seconds", t.interval, least)
}

// chaos returns a line for each kind of fault. As in Maelstrom, each kind is active about half the time.
func (t *maelstromTest) chaos(length time.Duration) (lines []string) {
	cycle := time.Duration(2 * t.interval * float64(time.Second)).Round(time.Millisecond)
	longest := min(cycle, max(length/2, time.Millisecond))
	for _, kind := range nemeses {
		if slices.Contains(t.nemesis, kind) && (kind != "partition" || t.nodes > 1) {
			lines = append(lines, fmt.Sprintf("lab chaos %s every %s longest %s for %s &", kind, cycle, longest, length))
		}
	}
	return lines
}

// repeatCommand returns the command line of a command, with all its flags.
func repeatCommand(cmd *cobra.Command, args []string) string {
	words := strings.Fields(cmd.CommandPath())
	cmd.Flags().Visit(func(f *pflag.Flag) {
		words = append(words, "--"+f.Name+"="+strings.Trim(f.Value.String(), "[]"))
	})
	if len(args) > 0 {
		words = append(append(words, "--"), args...)
	}
	return command.ShellWords(words...)
}
