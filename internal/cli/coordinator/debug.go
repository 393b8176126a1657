package coordinator

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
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
		Short: "replay a --fast seed under Delve, or open its failure in gdb",
		Long: "Runs a suite as --fast does, but under Delve. Virtual time is paused at a breakpoint.\n" +
			"Without Go source, it opens gdb on a core file of the peer that crashed, or that you choose.\n" +
			"Each failed run with --fast prints such a command.\n\nTo make Delve break only in one peer, after a given time:\n\n" +
			"  " + fmt.Sprintf(breakpointHint, "alice") + "\n\n" +
			"Exit codes: 0 the debugger has exited, 1 it or the build failed, 2 invalid suite or flag.",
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
			if err := loadImages(cmd.Context(), std, debugger, testSuite); err != nil {
				return err
			}
			const firstRound = 1
			job := &lab.Job{Setup: &f.Setup, Suite: testSuite, Seed: f.seedOf(testSuite, firstRound), Out: std.Out}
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

// debugJob runs Delve or gdb in the terminal of this process.
func debugJob(ctx context.Context, debugger *runnersim.Debugger, job *lab.Job) error {
	dir, err := os.MkdirTemp("", "peerlab-debug-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	// Ctrl-C cancels the build. Once the debugger runs, Ctrl-C is meant for it, so only SIGTERM and
	// SIGHUP are passed on to end it.
	building, stop := signal.NotifyContext(ctx, cmdline.StopSignals...)
	defer stop()
	name, newCommand := "dlv", delveCommand
	if debugger.RunsUnmodified(job.Suite) && debugger.PeersRunUnmodified(job.Suite) {
		name, newCommand = "gdb", gdbCommand
	}
	cmd, err := newCommand(building, debugger, job, dir)
	if err != nil {
		return err
	}
	terminated, stop := signal.NotifyContext(ctx, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	if err := cmd.Start(); err != nil {
		return err
	}
	defer context.AfterFunc(terminated, func() { _ = cmd.Process.Signal(syscall.SIGTERM) })()
	if err := cmd.Wait(); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return nil
}

// delveCommand returns the command that runs a job under Delve, with its files in dir.
func delveCommand(ctx context.Context, debugger *runnersim.Debugger, job *lab.Job, dir string) (*exec.Cmd, error) {
	dlv, err := debugger.Command(ctx, job, dir)
	if err != nil {
		return nil, withExitCode(err)
	}
	firstPeer := cmp.Or(job.Suite.Peers...) // "" if there is none
	job.Say("to stop only at one peer, and from a virtual time on: "+breakpointHint, firstPeer)
	return dlv, nil
}

// debugHint returns a line with the command that debugs a run, or no line if that cannot work. It
// needs a deterministic run with --fast. For Delve, all programs must be rebuilt for the simulation,
// and for gdb, none that a peer runs.
func debugHint(r runnerInfo, s *lab.Setup, testSuite *suite.Suite, seed uint64) []string {
	if engine, fast := fastEngine(r, testSuite); !fast || !engine.Deterministic() {
		return nil
	}
	simulated, ok := r.(interface{ PeersRunUnmodified(*suite.Suite) bool })
	if ok && len(settingsOf(r, testSuite).Unmodified) > 0 && !simulated.PeersRunUnmodified(testSuite) {
		return nil
	}
	runnerFlags, _ := r.ReproduceFlags()
	words := append([]string{"debug"}, reproduceFlags(phrase.Without(runnerFlags, []string{"--fast"}), s, seed)...)
	return []string{"to debug it: " + coordinatorLine(words, testSuite.File)}
}
