package coordinator

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/lib/phrase"
	runnersim "peerlab.example/peerlab/internal/runner/sim"
	"peerlab.example/peerlab/internal/testcoord/lab"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// breakpointHint is an example of a conditional breakpoint for Delve. runtime.Peer and
// runtime.Seconds are the current peer and the virtual time. They exist only in the patched Go
// runtime that package sim/seeded builds for the simulation.
const breakpointHint = `break FUNCTION if runtime.Peer == %q && runtime.Seconds >= 1.5`

func newDebug(std cmdline.Stdio, apps []func() app.App) *cobra.Command {
	f, debugger := &runFlags{}, runnersim.NewDebugger()
	cmd := &cobra.Command{
		Use:   "debug SUITE",
		Short: "replay a --fast seed under the Delve debugger",
		Long: "Runs a suite as --fast does, but under Delve. Virtual time is paused at a breakpoint.\n" +
			"Each failed run with --fast prints such a command.\n\nTo break only in one peer, after a given time:\n\n" +
			"  " + fmt.Sprintf(breakpointHint, "alice") + "\n\n" +
			"Exit codes: 0 Delve has exited, 1 Delve or the build failed, 2 invalid suite or flag.",
		Example: "  peerlab debug --seed 7 my.lab\n" +
			"  peerlab debug --seed 7 --listen 127.0.0.1:2345 my.lab",
		Args: cmdline.Operands(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			f.parallel, f.seedSet = 1, cmd.Flags().Changed("seed")
			if err := cmp.Or(f.checkRunFlags(), debugger.Check(), checkLoopback(debugger.Listen)); err != nil {
				return cmdline.UsageError(err)
			}
			f.Suites.Params = f.set        // the values of --set
			f.Itself = cmdline.SelfCommand // starts this program again
			f.Say = cmdline.NoticePrinter(std.Err)
			testSuite, err := parseOne(std, apps, debugger, args[0], &f.Suites)
			if err != nil {
				return err
			}
			defer debugger.Close()
			const firstRound = 1
			job := &lab.Job{Setup: &f.Setup, Suite: testSuite, Seed: f.seedOf(testSuite, firstRound)}
			return debugJob(cmd.Context(), debugger, job)
		},
	}
	flags := cmd.Flags()
	flags.SortFlags = false
	flags.Uint64Var(&f.seed, "seed", 1, "random seed; a \"seed\" line overrides the default")
	flags.StringVar(&debugger.Listen, "listen", "",
		"serve Delve's API at this loopback `host:port`, instead of opening its prompt")
	f.set = addSet(flags)
	f.addNearFlag(flags)
	debugger.LatencyFlag(flags)
	f.addLimits(flags)
	return cmd
}

// checkLoopback rejects an address that other machines can reach. Delve has neither TLS nor a token.
func checkLoopback(addr string) error {
	host, _, _ := net.SplitHostPort(addr)
	if addr == "" || host == "localhost" || net.ParseIP(host).IsLoopback() {
		return nil
	}
	return fmt.Errorf("--listen %s: must be on loopback, such as 127.0.0.1:2345; from another machine, use an SSH tunnel", addr)
}

// debugJob runs Delve in the terminal of this process.
func debugJob(ctx context.Context, debugger *runnersim.Debugger, job *lab.Job) error {
	dir, err := os.MkdirTemp("", "peerlab-debug-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	// Ctrl-C cancels the build. Once Delve runs, Ctrl-C is meant for Delve, so only SIGTERM and
	// SIGHUP are passed on to end it.
	building, stop := signal.NotifyContext(ctx, cmdline.StopSignals...)
	defer stop()
	dlv, err := debugger.Command(building, job, dir)
	if err != nil {
		return withExitCode(err)
	}
	firstPeer := cmp.Or(job.Suite.Peers...) // "" if there is none
	job.Say("to stop only at one peer, and from a virtual time on: "+breakpointHint, firstPeer)
	terminated, stop := signal.NotifyContext(ctx, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	if err := dlv.Start(); err != nil {
		return err
	}
	defer context.AfterFunc(terminated, func() { _ = dlv.Process.Signal(syscall.SIGTERM) })()
	if err := dlv.Wait(); err != nil {
		return fmt.Errorf("dlv: %w", err)
	}
	return nil
}

// debugHint returns a line with the command that replays a run under Delve, or no line if the runner
// cannot do that. It needs a deterministic run with --fast, and no unmodified programs (those that
// are not rebuilt for the simulation).
func debugHint(r runnerInfo, s *lab.Setup, testSuite *suite.Suite, seed uint64) []string {
	if engine, fast := fastEngine(r, testSuite); !fast || !engine.Deterministic() ||
		len(settingsOf(r, testSuite).Unmodified) > 0 {
		return nil
	}
	runnerFlags, _ := r.ReproduceFlags()
	words := append([]string{"debug"}, reproduceFlags(phrase.Without(runnerFlags, []string{"--fast"}), s, seed)...)
	return []string{"to debug it: " + coordinatorLine(words, testSuite.File)}
}
