package coordinator

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"strings"
	"sync/atomic"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/experiment/explore"
	"peerlab.example/peerlab/internal/experiment/study"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/report"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// This file implements "peerlab study", which measures how a system behaves as parameters of its
// suite change. Each --vary is an axis, and each combination of values is a point: "--vary n=10,20
// --vary profile=lan,wan" has four points. The suite runs several times at each point, and all
// points together are the grid. One run of each point, its sample, gets a full report.

// studyCommand implements "peerlab study".
type studyCommand struct {
	searchSession
	vary []string
}

func newStudy(std cmdline.Stdio, apps []func() app.App) *cobra.Command {
	f := studyCommand{searchSession: searchSession{grid: &study.Grid{}}}
	cmd := &cobra.Command{
		Use:   "study SUITE",
		Short: "measure a suite with several values of its params",
		Long: "Runs a suite several times for each combination of the values of some params, and shows how its\n" +
			"measures and waiting times change. The first --vary is the x axis, and the others are curves.\n" + fastByDefault + "\n" +
			"With any runner except sim, the peers are real, and the default of --jobs is twice as high.\n\n" +
			"Exit codes: 0 all runs passed, 1 a run failed, 2 invalid suite or flag, 130 Ctrl-C.",
		Example: "  peerlab study --vary n=10,20,50,100 --report seen examples/scale/scale.lab\n" +
			"  peerlab study --vary n=10,50,200 --vary profile=lan,wan --runs 5 examples/scale/scale.lab",
		Args: cmdline.Operands(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			f.applySuiteDefault(cmd.Flags(), apps, args[0])
			if err := f.checkFlags(cmd, cmdline.NoticePrinter(std.Err)); err != nil {
				return err
			}
			if err := f.prepare(cmd.Context(), std, apps, args[0]); err != nil {
				return err
			}
			return f.withRunner(cmd.Context(), std, f.study)
		},
	}
	flags := cmd.Flags()
	flags.SortFlags = false
	flags.StringArrayVar(&f.vary, "vary", nil,
		"param to vary and its values, `NAME=V1,V2,…`, or a range such as 1..3 or 0ms..100ms:20; repeatable")
	flags.IntVar(&f.grid.Runs, "runs", 3, "runs for each combination of values")
	flags.Uint64Var(&f.grid.Seed, "seed", 1, "seed of the first run of each combination; each further run adds 1")
	flags.StringVar(&f.dir, "report", "", "write a web page, charts and the data to `DIR`")
	f.addResume(flags)
	flags.StringVar(&f.shard, "shard", "", "run one shard of the study, such as `3/8`, and write its result for --merge")
	flags.StringVar(&f.merge, "merge", "", "combine the results of all shards in `DIR`")
	flags.StringVar(&f.out, "out", "", "`DIR` for the result of --shard (default: beside the suite)")
	f.addSimFlags(flags, &f.explore.Jobs)
	f.addRunnerFlags(cmd, "study")
	cmdline.MoveFlags(flags, cmdline.Everyday, "vary", "runs", "report", "resume", "set", "fast", "runner")
	cmdline.MoveFlags(flags, "on many machines", "out")
	return cmd
}

// maxStudyRuns is the limit of --runs, as for --repeat.
const maxStudyRuns = 1_000_000

func (f *studyCommand) checkFlags(cmd *cobra.Command, say func(string, ...any)) (err error) {
	g := f.grid
	g.Axes, err = study.ReadAxes(f.vary, func(earlier, later string) { say("--vary %s replaces --vary %s", later, earlier) })
	switch {
	case err != nil:
	case g.Runs < 1 || f.explore.Jobs < 1 || g.Seed < 1:
		err = errors.New("--runs, --jobs and --seed: must be at least 1")
	case g.Runs > maxStudyRuns:
		err = fmt.Errorf("--runs %d: must be at most %d", g.Runs, maxStudyRuns)
	case f.out != "" && f.shard == "":
		err = errors.New("--out only works with --shard; for the HTML report and data, use --report")
	default:
		err = f.checkShards(cmd.Flags())
	}
	if err != nil {
		return cmdline.UsageError(err)
	}
	for _, a := range g.Axes {
		if _, set := f.set[a.Name]; set {
			return cmdline.UsageError(fmt.Errorf("--set %s=… and --vary %[1]s=… cannot be combined", a.Name))
		}
	}
	if err := f.Check(); err != nil {
		return withExitCode(err)
	}
	return f.checkRunner(cmd)
}

// prepare reads the suite for each point, so that a mistake shows before the first run.
func (f *studyCommand) prepare(ctx context.Context, std cmdline.Stdio, apps []func() app.App, file string) error {
	g := f.grid
	f.setup.ReadsEvents = f.dir != "" // --report saves the events
	var runners []explore.Runner
	for _, values := range study.Combinations(g.Axes) {
		set := maps.Clone(f.set)
		for i, a := range g.Axes {
			set[a.Name] = values[i]
		}
		testSuite, err := f.readSuite(ctx, std, apps, file, set)
		if err != nil {
			_, _ = fmt.Fprintln(std.Err, "while reading the suite with", phrase.Clean(report.Label(g.Axes, values)))
			return err
		}
		spec, run := f.specAndRunFunc(testSuite)
		if len(g.Points) > 0 && spec.Engine != g.Points[0].Spec.Engine {
			const text = "%s would use different simulation engines for different --vary values, so results would not be comparable; add the line %q"
			return cmdline.UsageError(fmt.Errorf(text, file, suite.NeedsMachines))
		}
		spec.ShutdownTimeout = time.Millisecond // a study ignores the records of interrupted runs
		g.Points = append(g.Points, study.Point{Values: values, Spec: spec, Peers: testSuite.Peers, Suite: testSuite})
		runners = append(runners, run)
	}
	search := g.Search(runners)
	search.Jobs, search.Shard = f.explore.Jobs, f.explore.Shard
	f.explore = search
	if err := f.checkOutputs(file); err != nil {
		return cmdline.UsageError(err)
	}
	return nil
}

// study runs the suite at all points, and shows and saves the results.
func (f *studyCommand) study(ctx context.Context) (failed bool, err error) {
	sampler := &sampleRuns{grid: f.grid, dir: f.dir, print: f.print, debug: f.debugHintAt, samples: map[int]explore.Summary{}}
	remote := f.merge != "" || f.pods > 0
	if !remote {
		f.explore.Ran = sampler.addRun // called after each run
		f.onResume = sampler.resume
	}
	stop := f.showProgress(ctx)
	stopWriting := sleep.Repeat(ctx, time.Second, func(context.Context) { sampler.updateCSV() })
	found, err := f.findFailures(ctx) // runs the whole study
	stopWriting()
	if found != nil && remote {
		err = errors.Join(err, sampler.replayRemoteSamples(ctx, f.explore, found))
	}
	stop()
	if found == nil {
		return false, err
	}
	s := f.grid.Results(found.Summaries)
	s.Runner, s.Version, s.Settings = f.real.runnerName, daemon.VersionLine(), f.commonSettings()
	s.Settings.Deterministic = s.Settings.Deterministic && !found.Totals.Nondeterministic()
	if !f.real.isReal() {
		s.Place = f.Latency // the simulated network
	}
	if f.shard == "" && found.Runs > 0 { // a shard has too few runs for tables; --merge shows them
		f.show(s)
		err = errors.Join(err, sampler.addTo(s), f.write(s))
	}
	if starts := f.grid.Starts(found.Summaries); starts < len(found.Summaries) {
		const text = `starts: %d for %d runs, so the runs are not independent; a "measure" line gives each its own start`
		f.print([]string{fmt.Sprintf(text, starts, len(found.Summaries))})
	}
	f.printEngine(s.Settings)
	endedWithError := err != nil && ctx.Err() == nil
	f.summary(s, found, endedWithError)
	return len(s.Failures) > 0, err
}

// debugHintAt returns the line with the command that debugs the run of a seed at one point, if the
// runner has such a command.
func (f *studyCommand) debugHintAt(point int, seed uint64) []string {
	p, setup := f.grid.Points[point], f.setup
	setup.Suites.Params = p.Spec.Params
	return debugHint(f.chosenRunner(), &setup, p.Suite, seed)
}

// commonSettings returns the settings with only the params that all points share, and with the
// programs and images of all points.
func (f *studyCommand) commonSettings() record.Settings {
	common := settingsOf(f.chosenRunner(), f.grid.Points[0].Suite)
	common.Images = map[string]string{}
	for _, point := range f.grid.Points {
		own := settingsOf(f.chosenRunner(), point.Suite)
		common.Rebuilt = append(common.Rebuilt, phrase.Without(own.Rebuilt, common.Rebuilt)...)
		common.Unmodified = append(common.Unmodified, phrase.Without(own.Unmodified, common.Unmodified)...)
		maps.Copy(common.Images, own.Images)
		maps.DeleteFunc(common.Params, func(name, value string) bool { return own.Params[name] != value })
	}
	return common
}

// showProgress shows the status of the search each second, because a run can take long.
func (f *studyCommand) showProgress(ctx context.Context) (stop func()) {
	var text atomic.Value
	f.explore.Status = func(now string) { text.Store(now) }
	text.Store("no run has finished yet")
	stopRepeating := sleep.Repeat(ctx, time.Second, func(context.Context) { f.setStatus(fmt.Sprint(text.Load())) })
	return func() {
		stopRepeating()
		f.setStatus("")
	}
}

// nothingMeasured explains an empty study of a passing suite.
var nothingMeasured = []string{
	`nothing was measured: the suite has no "measure" line, and no expectation that had to wait`,
	"  for example, add: measure delay from sent to message within 5s at others", "",
}

// show prints the tables.
func (f *studyCommand) show(s *report.Study) {
	switch {
	case len(s.Measures) > 0 && s.Profile != "":
		f.print([]string{"gossip profile " + s.Profile, s.Basis(), ""})
	case len(s.Measures) > 0:
		f.print([]string{s.Basis(), ""})
	case len(s.Trials) > len(s.Failures):
		f.print(nothingMeasured)
	}
	for _, m := range s.Shown() {
		f.showTable(s.Table(&m))
	}
	f.showTable(s.Overview())
}

func (f *studyCommand) showTable(t report.Table) {
	f.print([]string{t.Title})
	w := tabwriter.NewWriter(f.std.Out, 0, 0, 2, ' ', tabwriter.AlignRight)
	for _, row := range append([][]string{t.Head}, t.Rows...) {
		_, _ = fmt.Fprintln(w, strings.Join(phrase.Each(row, phrase.Clean), "\t")+"\t")
	}
	_ = w.Flush()
	f.print(append(indent("  ", t.Notes), ""))
}

// write writes the report, if there is a directory for it.
func (f *studyCommand) write(s *report.Study) error {
	if f.dir == "" {
		return nil
	}
	if err := report.WriteStudy(s, f.dir); err != nil {
		return err
	}
	f.print([]string{"report: " + filepath.Join(f.dir, report.FileStudyPage)})
	return nil
}

// summary prints the last line, with the verdict.
func (f *studyCommand) summary(s *report.Study, found *explore.Findings, endedWithError bool) {
	total, failed := len(s.Trials), len(s.Failures)
	// The runs of a study are numbered from 1 to the size of the grid.
	notRun := f.explore.Shard.Count(1, f.grid.Size()) - uint64(found.Runs) //nolint:gosec // not negative
	word, missing := verdict(failed > 0 || endedWithError, notRun > 0), ""
	if word == "PASS" && f.shard != "" { // one shard has only some runs, so only --merge may say PASS
		word = "SHARD"
	}
	if notRun > 0 {
		missing = fmt.Sprintf(", %d did not run", notRun)
	}
	f.print([]string{fmt.Sprintf("%s %s  %d of %s passed%s", word, s.Suite, total-failed, phrase.Counted(total, "run"), missing)})
}
