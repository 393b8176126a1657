package coordinator

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/experiment/study"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/membership"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/report"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

type studyFlags struct {
	simulating
	study study.Config
	vary  string
	dir   string
}

func newStudy(std cmdline.Stdio, apps []func() app.App) *cobra.Command {
	var f studyFlags
	cmd := &cobra.Command{
		Use:   "study SUITE",
		Short: "measure a suite with several values of a param",
		Long: "Simulates a suite several times for each value of a param, and shows how its measures and waiting\n" +
			"times change. If the param is the number of peers, measures named message, suspected, lost and\n" +
			"packets are compared with theory (see \"peerlab coordinator predict\").\n\n" +
			"Exit codes: 0 all runs passed, 1 a run failed, 2 the suite or a flag is wrong, 130 Ctrl-C.",
		Example: "  peerlab coordinator study --vary n=10,20,50,100 --report seen examples/scale/scale.lab\n" +
			"  peerlab coordinator study --fast --vary n=10,50,100,200,500 --runs 5 --report seen examples/scale/scale.lab",
		Args: cmdline.Operands(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if f.dir != "" {
				if err := report.ClearStudy(f.dir); err != nil {
					return cmdline.Wrong(fmt.Errorf("--report: %w", err))
				}
			}
			if err := f.check(); err != nil {
				return err
			}
			return studySuite(cmd.Context(), std, &f, apps, args[0])
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&f.vary, "vary", "", "param to vary and its values, `NAME=V1,V2,…`; whole numbers")
	flags.IntVar(&f.study.Runs, "runs", 3, "runs per value")
	flags.Uint64Var(&f.study.Seed, "seed", 1, "seed of the first run with each value; each further run adds 1")
	flags.StringVar(&f.dir, "report", "", "write a web page, a picture and the data to `FOLDER`")
	f.add(flags, &f.study.Jobs)
	return cmd
}

// maxStudyValues limits the number of columns in the picture.
const maxStudyValues = 50

func (f *studyFlags) check() error {
	const example = "such as n=10,20,50"
	c := &f.study
	name, list, ok := strings.Cut(f.vary, "=")
	if !ok || name == "" {
		return cmdline.Wrong(fmt.Errorf("--vary %q: must be NAME=V1,V2,…, %s", f.vary, example))
	}
	c.Param = name
	for word := range strings.SplitSeq(list, ",") {
		v, err := strconv.Atoi(word)
		if err != nil || v < 1 {
			return cmdline.Wrong(fmt.Errorf("--vary %s: %q must be a whole number, 1 or more, %s", f.vary, word, example))
		}
		c.Values = append(c.Values, v)
	}
	slices.Sort(c.Values)
	c.Values = slices.Compact(c.Values)
	switch {
	case len(c.Values) > maxStudyValues:
		return cmdline.Wrong(fmt.Errorf("--vary takes at most %d values, not %d", maxStudyValues, len(c.Values)))
	case c.Runs < 1 || c.Jobs < 1 || c.Seed < 1:
		return cmdline.Wrong(errors.New("--runs, --jobs and --seed: must be at least 1"))
	case f.set[name] != "":
		return cmdline.Wrong(fmt.Errorf("--set %s=… and --vary %s=… cannot be combined", name, name))
	}
	return exitOf(f.Check())
}

func studySuite(ctx context.Context, std cmdline.Stdio, f *studyFlags, apps []func() app.App, file string) error {
	c := &f.study
	c.Specs = map[int]*sim.Spec{}
	suites := map[string]*suite.Suite{} // by value of the param, because their peers may differ
	sized := true                       // the param is the number of peers
	for _, v := range c.Values {        // parse the suite with each value, to know all mistakes before the first run
		set := maps.Clone(f.set)
		set[c.Param] = strconv.Itoa(v)
		of, err := f.read(std, apps, file, set)
		if err != nil {
			return err
		}
		suites[set[c.Param]] = of
		c.Suite, c.Specs[v] = cmp.Or(c.Suite, of), f.Spec(&f.setup, of)
		c.Specs[v].Farewell = time.Millisecond // a study ignores the records of interrupted runs
		sized = sized && len(of.Peers) == v
	}
	if err := cmdline.CheckFolder("--report", f.dir); err != nil {
		return cmdline.Wrong(err)
	}
	c.Run = func(ctx context.Context, s *sim.Spec) (*record.Run, error) {
		return f.run(suites[s.Params[c.Param]])(ctx, s)
	}
	profile := gossipOf(c.Suite).Profile
	if tuning, err := membership.Profile(profile); err == nil && sized {
		c.Tuning = &tuning
	}
	return f.during(ctx, std, func(ctx context.Context) (failed bool, err error) {
		var done atomic.Int64
		c.Progress = func(d study.Done) {
			done.Store(int64(d.Runs))
			if d.Why != "" {
				_, _ = fmt.Fprintf(f.std.Out, "%s = %d, seed %d fails: %s\n", c.Param, d.Value, d.Seed, phrase.Clean(d.Why))
			}
		}
		stop := sleep.Repeat(ctx, time.Second, func(context.Context) { f.progress(int(done.Load())) })
		found, err := study.Run(ctx, *c)
		stop()
		f.status("")
		made := int(done.Load())
		found.Profile, found.Place, found.Version = profile, f.Latency, daemon.VersionLine()
		err = errors.Join(err, f.show(found, made))
		f.summary(found, made, err != nil && ctx.Err() == nil)
		return len(found.Failures) > 0, err
	})
}

// progress shows how many runs have finished, and the value of the next one.
func (f *studyFlags) progress(made int) {
	c := &f.study
	if all := len(c.Values) * c.Runs; made < all {
		f.status(fmt.Sprintf("%d of %d runs finished, now %s = %d", made, all, c.Param, c.Values[made/c.Runs]))
	}
}

// nothingMeasured explains an empty study of a passing suite.
const nothingMeasured = "nothing was measured: the suite has no \"measure\" line with results, and no expectation that had to wait\n" +
	"  for example, add: measure join from command line=init to joined"

// show prints the tables and writes the files. made is the number of runs.
func (f *studyFlags) show(s *report.Study, made int) error {
	if len(s.Series) > 0 {
		_, _ = fmt.Fprintf(f.std.Out, "gossip profile %s\n\n", phrase.Clean(s.Profile))
	}
	for i := range s.Series {
		showSeries(f.std.Out, s, &s.Series[i])
	}
	if len(s.Series) == 0 && made > len(s.Failures) {
		_, _ = fmt.Fprintln(f.std.Out, nothingMeasured)
	}
	if f.dir == "" || made == 0 {
		return nil
	}
	if err := report.WriteStudy(s, f.dir); err != nil {
		return err
	}
	_, _ = fmt.Fprintf(f.std.Out, "report: %s\n", phrase.Clean(filepath.Join(f.dir, report.FileStudyPage)))
	return nil
}

func (f *studyFlags) summary(s *report.Study, made int, broken bool) {
	all, failed, missing := len(f.study.Values)*f.study.Runs, len(s.Failures), ""
	if made < all {
		missing = fmt.Sprintf(", %d did not run", all-made)
	}
	_, _ = fmt.Fprintf(f.std.Out, "%s %s  %d of %s passed%s\n",
		verdict(failed > 0 || broken, made < all), phrase.Clean(s.Suite), made-failed, phrase.Counted(made, "run"), missing)
}

// showSeries prints the table of one measure, with expected values next to measured ones.
func showSeries(w io.Writer, s *report.Study, series *report.Series) {
	_, _ = fmt.Fprintf(w, "%s\n", phrase.Clean(series.Name))
	expected := map[string]*report.Theory{}
	for i, t := range series.Theory {
		expected[t.Of] = &series.Theory[i]
	}
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	head := phrase.Clean(s.Param)
	for _, line := range report.Lines() {
		head += "\t" + line
		if expected[line] != nil {
			head += "\texpected"
		}
	}
	_, _ = fmt.Fprintln(t, head+"\tsamples\t")
	for _, p := range series.Points {
		row := strconv.Itoa(p.Value)
		for _, line := range report.Lines() {
			row += "\t" + series.Shown(p.Line(line).Mean)
			if theory := expected[line]; theory != nil {
				cell := "-"
				if n, ok := theory.At(s.Values, p.Value); ok {
					cell = series.Shown(n)
				}
				row += "\t" + cell
			}
		}
		_, _ = fmt.Fprintf(t, "%s\t%d\t\n", row, p.Samples)
	}
	_ = t.Flush()
	_, _ = fmt.Fprintln(w)
}
