package coordinator

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/spf13/pflag"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/peer/workbench"
	"peerlab.example/peerlab/internal/runner"
	runnersim "peerlab.example/peerlab/internal/runner/sim"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testcoord/lab"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// This file lets a suite make --fast its default (suite.Suite.Fast). A command for one suite then
// sets that flag. "run" and "check" take many suites, so they choose a runner for each.

// fastByDefault is a sentence for the help of these commands.
const fastByDefault = `For a suite with "` + suite.Edition + `", the default is --fast; --runner overrides that.`

// impliesSim reports whether --fast is set without --runner, which selects the simulation.
func impliesSim(flags *pflag.FlagSet) bool {
	fast, _ := flags.GetBool("fast") // false if the command lacks the flag
	return fast && flags.Changed("fast") && !flags.Changed("runner")
}

// leavesRunnerOpen reports whether no flag chooses a runner or an engine.
func leavesRunnerOpen(flags *pflag.FlagSet) bool {
	return !slices.ContainsFunc([]string{"runner", "netns", "fast", "guest", "pods"}, flags.Changed)
}

// applySuiteDefault sets --fast if that is the default of the suite in file, and no flag overrides
// it. It leaves all errors to parseSuites.
func applySuiteDefault(
	flags *pflag.FlagSet, apps []func() app.App, file string, params map[string]string, read func(string) ([]byte, error),
) {
	if !leavesRunnerOpen(flags) {
		return
	}
	src, readErr := read(file)
	table, tableErr := workbench.Table(apps)
	opt := suite.Options{Table: table, Runners: Runners(), Params: params, Read: read}
	if readErr == nil && tableErr == nil && suite.DefaultsToFast(file, src, opt) {
		_ = flags.Set("fast", "true") // the value is valid
	}
}

// applySuiteDefault keeps the files that it reads for readSuite.
func (f *searchSession) applySuiteDefault(flags *pflag.FlagSet, apps []func() app.App, file string) {
	f.setup.Suites.Read = readOnce()
	applySuiteDefault(flags, apps, file, f.set, f.setup.Suites.Read)
}

// runnerChoice says which runner each suite gets.
type runnerChoice struct {
	runner runner.Runner // the one that the flags have chosen, or the default
	// fast is the runner of suites that default to --fast. It is nil if a flag has chosen the runner.
	fast runner.Runner
}

// letSuitesChoose sets c.fast, unless a flag has chosen the runner.
func (c *runnerChoice) letSuitesChoose(flags *pflag.FlagSet, runners []runner.Runner) {
	if leavesRunnerOpen(flags) {
		simulator := runners[slices.Index(runnerNames(), sim.RunnerName)].(*runnersim.Runner) //nolint:forcetypeassert // it has this name
		simulator.Fast, c.fast = true, simulator
	}
}

// runnerOf returns the runner of a suite.
func (c *runnerChoice) runnerOf(s *suite.Suite) runner.Runner {
	if s.Fast && c.fast != nil {
		return c.fast
	}
	return c.runner
}

// simulation returns the runner "sim", and those of the suites that it runs. The runner is nil if the
// flags rule it out.
func (c *runnerChoice) simulation(suites []*suite.Suite) (*runnersim.Runner, []*suite.Suite) {
	simulator, _ := cmp.Or(c.fast, c.runner).(*runnersim.Runner)
	return simulator, slices.DeleteFunc(slices.Clone(suites), func(s *suite.Suite) bool { return c.runnerOf(s) != simulator })
}

// setupOf returns the settings for the runs of a suite.
func (f *runFlags) setupOf(s *suite.Suite) *lab.Setup {
	setup := f.Setup
	setRunner(&setup.Suites, f.runnerOf(s))
	return &setup
}

// checkDefaultRunners returns an error if a flag does not work with the runner that a suite has
// chosen.
func (f *runFlags) checkDefaultRunners(suites []*suite.Suite) error {
	if f.fast == nil {
		return nil
	}
	for _, s := range suites {
		r := f.runnerOf(s)
		if err := f.rejectOtherRunnersFlags(f.given, r.About().Name); err != nil {
			return err
		}
		err := r.Check(&f.Setup)
		if err != nil && s.Fast && (f.ListenSet || f.ByHand != "") {
			err = fmt.Errorf("%s is simulated by default; for real peers, choose a --runner: %w", phrase.Clean(s.File), err)
		}
		if err != nil {
			return cmdline.UsageError(err)
		}
	}
	return nil
}
