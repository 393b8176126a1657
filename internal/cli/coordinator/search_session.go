package coordinator

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/experiment/explore"
	"peerlab.example/peerlab/internal/experiment/study"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testcoord/lab"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// searchSession holds what "explore" and "study" share. Both run one suite many times, which is
// called a search: "explore" varies the seed, and "study" also varies parameters of the suite. The
// runs are simulated or use real peers. They can be split into shards for several machines.
type searchSession struct {
	// simSession has the simulator with its settings (setup), and the output of the command.
	simSession
	// real runs the seeds if --runner selects real peers. Otherwise simSession does.
	real    realRuns
	explore explore.Config
	// grid lists the points of a study: its combinations of parameter values. It is nil for
	// "explore".
	grid *study.Grid
	// out, shard, merge, pods and resume are the values of the flags with these names.
	out          string
	shard, merge string
	pods         int
	dir          string // the value of --report
	resume       bool
	// onResume, if not nil, receives the runs that had finished before --resume.
	onResume func([]explore.Summary)
}

func (f *searchSession) isStudy() bool { return f.grid != nil }

// addRunnerFlags adds --pods, --near, and the flags of the runners. cmd must already have --shard
// and --merge. Flags that have no heading in the help yet get this one.
func (f *searchSession) addRunnerFlags(cmd *cobra.Command, heading string) {
	cmd.Flags().IntVar(&f.pods, "pods", 0, "`number` of pods to simulate in; takes the flags of --runner kubernetes")
	f.real.addNearFlag(cmd.Flags())
	f.real.addFlags(cmd, heading)
	cmdline.MoveFlags(cmd.Flags(), "on many machines", "shard", "merge", "pods")
}

// checkRunner checks the flags that say where the seeds run.
func (f *searchSession) checkRunner(cmd *cobra.Command) error {
	if cmd.Flags().Changed("pods") {
		return f.checkPods(cmd)
	}
	return f.real.checkFlags(cmd, &f.explore.Jobs)
}

// readSuite parses a suite with these params for the chosen runner, and loads its images.
func (f *searchSession) readSuite(
	ctx context.Context, std cmdline.Stdio, apps []func() app.App, file string, params map[string]string,
) (*suite.Suite, error) {
	f.setup.Suites.OutputDirs = []string{f.dir, f.out}
	f.real.Suites.Outputs, f.real.Suites.OutputDirs = f.setup.Suites.Outputs, f.setup.Suites.OutputDirs
	if f.real.isReal() {
		return f.real.readSuite(std, apps, file, params)
	}
	// --near, the base directory of the suite's programs, is parsed into f.real for all runners.
	f.setup.Suites.Near = f.real.Suites.Near
	testSuite, err := f.readSimSuite(std, apps, file, params)
	if err != nil {
		return nil, err
	}
	return testSuite, loadImages(ctx, std, &f.Simulator, testSuite)
}

// specAndRunFunc returns the spec of a suite (all that a worker needs to run it), and the function
// that runs a spec. It must be called before the next readSuite, which changes the parameters in
// the settings.
func (f *searchSession) specAndRunFunc(testSuite *suite.Suite) (sim.Spec, explore.Runner) {
	f.memoryNeeded.add(testSuite, f.chosenRunner())
	if f.real.isReal() {
		return sim.Spec{Sources: testSuite.Sources}, f.real.runFunc(testSuite)
	}
	return *f.Spec(&f.setup, testSuite), f.simRunFunc(testSuite)
}

// specs returns the spec of the search, or those of all points of a study.
func (f *searchSession) specs() (all []sim.Spec) {
	if !f.isStudy() {
		return []sim.Spec{f.explore.Spec}
	}
	for _, p := range f.grid.Points {
		all = append(all, p.Spec)
	}
	return all
}

// distinctBuilds groups the specs by the programs and files that they need, so that each set is
// built only once. It returns one spec for each group, and the index of each spec's group. Most
// params affect neither programs nor files.
func (f *searchSession) distinctBuilds() (distinct []sim.Spec, indexes []int) {
	for _, spec := range f.specs() {
		i := slices.IndexFunc(distinct, func(other sim.Spec) bool {
			// Named lists the programs and files that the suite names. Unmodified programs are not
			// rebuilt for the simulation.
			return slices.Equal(other.Named, spec.Named) && reflect.DeepEqual(other.Unmodified, spec.Unmodified) &&
				reflect.DeepEqual(other.Project, spec.Project)
		})
		if i < 0 {
			i, distinct = len(distinct), append(distinct, spec)
		}
		indexes = append(indexes, i)
	}
	return distinct, indexes
}

// chosenRunner returns what runs the seeds.
func (f *searchSession) chosenRunner() runnerInfo {
	if f.real.isReal() {
		return f.real.runner
	}
	return &f.Simulator
}

// runnerSetup returns the settings of the chosen runner.
func (f *searchSession) runnerSetup() *lab.Setup {
	if f.real.isReal() {
		return &f.real.Setup
	}
	return &f.setup
}

// withRunner prepares the chosen runner, and calls work with a context that ends at a signal. After a
// signal, it returns the error for the signal instead of the result of work.
func (f *searchSession) withRunner(
	ctx context.Context, std cmdline.Stdio, work func(context.Context) (failed bool, err error),
) error {
	f.memoryNeeded.concurrentRuns, f.memoryNeeded.concurrencyFlag = f.explore.Jobs, "--jobs"
	// No more runs are active at once than there are seeds.
	if extraSeeds := f.explore.Last - f.explore.First; extraSeeds < uint64(f.explore.Jobs) { //nolint:gosec // it is positive
		f.memoryNeeded.concurrentRuns = int(extraSeeds) + 1 //nolint:gosec // less than Jobs
	}
	if f.pods > 0 || f.merge != "" {
		f.memoryNeeded.concurrentRuns = 1 // this machine only reruns seeds, to shrink them or for a report
	}
	ctx, stop := cmdline.UntilSignal(ctx, std.Out, nil, nil, false) // no logs or secrets to reload, no prompt
	defer stop()
	f.line, f.std = newStatusLine(std) // the runner's remarks, too, must appear above the status line
	if !f.real.isReal() {
		return f.withSimulator(ctx, &f.specs()[0], work)
	}
	if _, err := f.real.openLogsAndSecurity(f.std.Err); err != nil {
		return err
	}
	defer f.real.runner.Close()
	return f.withProgress(ctx, work)
}

// printEngine prints which simulation engine the suite has selected, and how that has run the
// programs.
func (f *searchSession) printEngine(s record.Settings) {
	for _, setting := range s.OfEngine() {
		f.print([]string{setting.Name + ": " + setting.Value})
	}
}

func (f *searchSession) print(lines []string) {
	_, _ = fmt.Fprintln(f.std.Out, strings.Join(phrase.Each(lines, phrase.Clean), "\n"))
}
