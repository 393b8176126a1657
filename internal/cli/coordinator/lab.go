package coordinator

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/cli/prompt"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testcoord/interp"
	"peerlab.example/peerlab/internal/testcoord/lab"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// This file implements "peerlab lab", which starts a few peers and lets the user type the lines of
// a test suite at a prompt. It does so by running a suite, either the user's or a generated one,
// and keeping the peers alive after its last step.

// defaultPeerNames are the names of the first peers.
var defaultPeerNames = []string{"alice", "bob", "carol", "dave", "erin", "frank", "grace", "heidi", "ivan", "judy"}

// NewLab returns the command that starts peers and opens a prompt for all of them.
func NewLab(std cmdline.Stdio, apps []func() app.App) *cobra.Command {
	f := &runFlags{runPlan: runPlan{parallel: 1}}
	f.interactive.lab = true
	var profile string
	cmd := &cobra.Command{
		Use:   "lab [N | NAME… | FILE.lab]",
		Short: "start some peers, and control them at a prompt",
		Long: "Starts a bootstrap service and peers that have joined (default alice, bob and carol), and opens one\n" +
			"prompt for all of them. Every line of the suite language works there. With a file, the prompt opens\n" +
			"after the steps of that suite. Without a terminal, the lines come from standard input.\n\n" +
			"With --at, peers are simulated, and the prompt can jump to any time in the run. Each failed run with\n" +
			"--runner sim prints such a command.\n\n" +
			"Exit codes: 0 done, 1 a line of standard input failed, 2 invalid argument or flag, 3 cannot\n" +
			"listen or connect, 143 SIGTERM.",
		Example: "  peerlab lab\n  peerlab lab 5\n  peerlab lab left right\n" +
			"  printf 'alice msg hi\\nexpect bob event message from=alice\\n' | peerlab lab alice bob",
		RunE: func(cmd *cobra.Command, args []string) error {
			file, src, err := labSuite(args, profile)
			if err != nil {
				return cmdline.UsageError(err)
			}
			if cmd.Flags().Changed("at") {
				if src != nil {
					return cmdline.UsageError(errors.New("--at needs the suite of a simulated run, such as my.lab"))
				}
				f.runnerName = sim.RunnerName
				applySuiteDefault(cmd.Flags(), apps, file, f.set, readOnce())
			}
			if err := f.chooseRunner(cmd.Flags()); err != nil {
				return err
			}
			humanStdio := std
			if f.interactive.json {
				humanStdio.Out = std.Err // standard output has only JSON
			}
			return f.withSession(cmd.Context(), humanStdio, apps, func(ctx context.Context, s *session) error {
				return s.lab(ctx, std, file, src)
			})
		},
	}
	flags := cmd.Flags()
	flags.SortFlags = false
	flags.StringVar(&profile, "profile", "", "membership timings, such as lan, or none for an overlay (default fast)")
	f.set = addSet(flags)
	f.addNearFlag(flags)
	f.addSeed(flags)
	flags.Func("output", "`FORMAT` of the results: text (default), or json with one object per line", func(format string) error {
		f.interactive.json = format == "json"
		return phrase.OneOf(format, []string{"text", "json"})
	})
	flags.StringVar(&f.ui, "ui", "", "show the run in a browser at this `host:port`; port 0 picks a free one")
	cmdline.GroupFlags(cmd, "lab")
	f.addPlacementFlags(cmd)
	f.addReplayFlags(cmd)
	f.addRunners(cmd, runnerNames())
	f.common.Add(cmd)
	return cmd
}

// labSuite returns the suite for the arguments of "peerlab lab". If they name a file, src is nil.
// Otherwise they are peer names or a number of peers, and src is a generated suite in which those
// peers join the group.
func labSuite(args []string, profile string) (file string, src []byte, err error) {
	isSuiteFile := func(arg string) bool { return slices.Contains(suite.Extensions, filepath.Ext(arg)) }
	if i := slices.IndexFunc(args, isSuiteFile); i >= 0 {
		if len(args) > 1 {
			return "", nil, fmt.Errorf("expected either one file or peer names: give only %s", args[i])
		}
		if profile != "" {
			return "", nil, fmt.Errorf(`--profile cannot be used with a suite file; add "profile %s" to %s`, profile, args[i])
		}
		return args[i], nil, nil
	}
	names := args
	if len(args) == 0 {
		names = defaultPeerNames[:3]
	} else if n, err := strconv.Atoi(args[0]); err == nil && len(args) == 1 {
		if n < 1 {
			return "", nil, fmt.Errorf("a lab needs at least 1 peer, not %d", n)
		}
		names = defaultPeerNames[:min(n, len(defaultPeerNames))]
		if n > len(defaultPeerNames) { // number the other peers, as in p[11..50]
			names = append(slices.Clone(names), fmt.Sprintf("p[%d..%d]", len(defaultPeerNames)+1, n))
		}
	}
	if profile != "" {
		src = fmt.Appendf(src, "profile %s\n", command.Quote(profile))
	}
	src = fmt.Appendf(src, "peers %s\n\nall init\n", strings.Join(names, " "))
	if profile != "none" {
		src = fmt.Appendf(src, "expect all within 20s members include %s\n", strings.Join(names, ","))
	}
	return "lab", src, nil
}

// lab runs a suite, and then opens a prompt for its peers. With a simulation, it opens the replay
// of the run instead. file and src come from labSuite.
func (s *session) lab(ctx context.Context, std cmdline.Stdio, file string, src []byte) error {
	f := s.flags
	f.Suites.Prompt, f.Suites.Params = true, f.set
	f.Suites.Read = func(path string) ([]byte, error) {
		if src != nil && path == file {
			return src, nil
		}
		return readOnce()(path)
	}
	testSuite, err := parseOne(s.std, s.apps, f.runner, file, &f.Suites)
	if err == nil {
		err = loadImages(ctx, s.std, f.runner, testSuite)
	}
	if err != nil {
		return err
	}
	job := &lab.Job{Setup: &f.Setup, Suite: testSuite, Seed: f.seedOf(testSuite, 1), Out: s.std.Out}
	if f.runner.About().Virtual {
		return s.openReplay(ctx, job)
	}
	cfg := s.promptConfig(std)
	program := newLabProgram(f.Suites.Table)
	defer program.close()
	cfg.Echo = src == nil // show the steps only if the suite is the user's file
	// Start peers from the latest build of this program, which can be rebuilt at the prompt.
	cfg.Program, f.Itself = program, program.selfCommand
	p := prompt.New(cfg, job)
	displayed := s.display.begin(s.head(job), testSuite.Name, p.Follow)
	job.Book = displayed.book
	job.Book.Verbose = true
	// The runner calls Join once it can take commands for the peers, and Keep after the last step.
	job.Join = func(c *interp.Coordinator, bootstrap string) { p.Attach(c, bootstrap, job.Book.Write) }
	job.Keep = func(ctx context.Context) bool {
		err = p.OpenLab(ctx, s.apps)
		return true
	}
	err = errors.Join(withExitCode(f.runner.Run(ctx, job)), err)
	displayed.finish(err)
	if interrupted := cmdline.Interrupted(ctx); interrupted != nil {
		return interrupted
	}
	if err == nil && p.Failed() {
		err = cmdline.Exit{Code: cmdline.Failed}
	}
	return err
}
