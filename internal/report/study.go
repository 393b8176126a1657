package report

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/measure"
	"peerlab.example/peerlab/internal/record"
)

// This file defines the results of "peerlab study", and writes them. A study runs a test suite
// several times at each point, which is one combination of the values of some params, such as n=10
// and profile=lan. A run "broke off" if a failure made it skip steps, so that its measures cover
// only a part of the suite. Gaps are warnings that a result is incomplete.

// StudyFormat is the version of the JSON format. Increase it when a field of Study changes its
// meaning or is removed.
const StudyFormat = 1

// Study has the measures of many runs of a suite, for each combination of the values of some params.
// docs/reference/formats.md describes its fields.
type Study struct {
	Format int `json:"format"`
	// Suite is the name of the suite, and File is its path.
	Suite string `json:"suite"`
	File  string `json:"file"`
	// Runs is the number of runs for each point. Each run has a different seed, starting with Seed.
	Runs int    `json:"runs"`
	Seed uint64 `json:"seed"`
	// Runner says where the peers ran. Profile is the gossip profile, if all points have the same.
	// Place describes the simulated network. Version is the version of peerlab.
	Runner  string `json:"runner"`
	Profile string `json:"profile"`
	Place   string `json:"network"`
	Version string `json:"version,omitempty"`
	// Settings has only the params that are the same at all points.
	Settings record.Settings `json:"settings,omitzero"`
	// Axes are the params that vary. The first is the x axis, and the others make curves.
	Axes []Axis `json:"params"`
	// Points has all combinations of their values. The last param changes fastest.
	Points   []Point        `json:"points"`
	Measures []StudyMeasure `json:"measures"`
	// Failures describes the runs that failed.
	Failures []string `json:"failures,omitempty"`

	// Param, Values and Series are a simpler view of the results, which only other programs read.
	// Param is the name of the first axis. If that is the only axis, and its values are whole
	// numbers from 1, Values has them, and Series has the durations and rates of the runs that
	// passed.
	Param  string   `json:"param"`
	Values []int    `json:"values"`
	Series []Series `json:"series"`

	// Trials are all runs that have ended, in the order of their points and seeds.
	Trials []Trial `json:"-"`
}

// Axis is a param with its values.
type Axis struct {
	Name   string   `json:"name"`
	Values []string `json:"values"`
	// Numbers has the values in ascending order if they have a scale, with durations in seconds.
	Numbers []float64 `json:"numbers,omitempty"`
}

// Point is one combination of values.
type Point struct {
	// Values has a value for each axis.
	Values []string `json:"values"`
	// Runs is the number of runs that have ended. Some of them Failed, and some of those BrokeOff.
	Runs     int `json:"runs"`
	Failed   int `json:"failed"`
	BrokeOff int `json:"broke_off"`
	// Gaps holds the warnings that belong to no measure.
	Gaps []StudyWarning `json:"gaps,omitempty"`
	// Dir has the report of the run with KeptSeed. It is relative to the study, or "" if no run was
	// kept.
	Dir      string `json:"folder,omitempty"`
	KeptSeed uint64 `json:"kept_seed,omitempty"`
}

// StudyWarning summarizes the warnings of one kind in the runs of a point.
type StudyWarning struct {
	// Text is the step or the invariant that the warning is about, or "".
	Text string             `json:"text,omitempty"`
	Kind record.WarningKind `json:"kind"`
	// Runs is the number of runs with this warning. Example is its text in the run of Seed.
	Runs    int    `json:"runs"`
	Seed    uint64 `json:"seed"`
	Example string `json:"example"`
}

// StudyMeasure is a measure, or the waiting time of an expectation, at all points of a study.
type StudyMeasure struct {
	Name string      `json:"name"`
	Unit record.Unit `json:"unit"`
	record.Display
	// Cells has an element for each of Study.Points.
	Cells []Cell `json:"points"`
	// Theory describes the expected numbers, by their statistic.
	Theory map[string]string `json:"theory,omitempty"`
}

// Cell is a measure at one point.
type Cell struct {
	// Runs is the number of runs that have values, and BrokeOff the number of those that broke off.
	Runs     int `json:"runs"`
	BrokeOff int `json:"broke_off"`
	// Overloaded is the number of those in which the machine lacked CPU.
	Overloaded int `json:"overloaded,omitempty"`
	// Count is the number of values in all runs. Missed counts the infinite ones (record.Never),
	// such as the delay of a message that never arrived.
	Count  int `json:"count"`
	Missed int `json:"missed"`
	// Why is why a run has no values, if that is known.
	Why string `json:"why,omitempty"`
	// Figures has an estimate for each statistic, such as "p95", unless Runs is 0. Expected has the
	// values that theory predicts.
	Figures  map[string]measure.Estimate `json:"figures,omitempty"`
	Expected map[string]record.Number    `json:"expected,omitempty"`
	Gaps     []StudyWarning              `json:"gaps,omitempty"`
}

// MeanSuccessful is an extra key of Cell.Figures for the latency of lookups: the mean of those that
// succeeded. It is absent if all have failed.
const MeanSuccessful = "mean_successful"

// Shown returns the measures for tables and charts. Those with the role record.Detail appear only
// in the data files.
func (s *Study) Shown() []StudyMeasure {
	return slices.DeleteFunc(slices.Clone(s.Measures), func(m StudyMeasure) bool { return m.Role == record.Detail })
}

// Trial is one run of a study.
type Trial struct {
	// Point is an index of Study.Points.
	Point int
	Seed  uint64
	// Failure is the first failure, or "".
	Failure  string
	BrokeOff bool
	// Measures have summaries and warnings, but no samples.
	Measures []record.Measure
}

// Measure returns the measure with a name. It has no values if the run has not taken it.
func (t Trial) Measure(name string) record.Measure {
	if i := slices.IndexFunc(t.Measures, func(m record.Measure) bool { return m.Name == name }); i >= 0 {
		return t.Measures[i]
	}
	return record.Measure{Name: name}
}

// Series has a measure for each of Study.Values at which it has samples.
type Series struct {
	Name string `json:"name"`
	// Rate is set for numbers per second. Other numbers are seconds.
	Rate   bool          `json:"rate,omitempty"`
	Points []SeriesPoint `json:"points"`
	Theory []Theory      `json:"theory,omitempty"`
}

// SeriesPoint has a measure for one value. Least summarizes the smallest sample of each run, Median the
// median, and Most the largest.
type SeriesPoint struct {
	Value   int    `json:"value"`
	Runs    int    `json:"runs"`
	Samples int    `json:"samples"`
	Least   Spread `json:"least"`
	Median  Spread `json:"median"`
	Most    Spread `json:"most"`
}

// Spread summarizes a number over several runs.
type Spread struct {
	Mean record.Number `json:"mean"`
	Low  record.Number `json:"low"`
	High record.Number `json:"high"`
}

// Theory has the expected numbers of a Series.
type Theory struct {
	// Of is "least", "median" or "most". Name is the source of the theory.
	Of   string `json:"of"`
	Name string `json:"name"`
	// Numbers has a number for each of Study.Values. A negative number means unknown.
	Numbers []float64 `json:"numbers"`
}

// Names of the files and directories of a study.
const (
	FileStudy     = "study.json"
	FileStudyCSV  = "study.csv"
	FileStudyPage = "study.html"
	FileStudySVG  = "study.svg"
	studyCharts   = "study-charts"
	studyRuns     = "study-runs"
)

// PointDir returns the directory for the run of a point, relative to the study. It has a number,
// because values can be any text.
func PointDir(point int) string { return fmt.Sprintf("%s/point-%d", studyRuns, point+1) }

// WriteStudy writes a study into dir: the numbers, a page, a picture with all charts, and one for
// each chart.
func WriteStudy(s *Study, dir string) error {
	page := newStudyPage(s)
	picture := page
	picture.pageAssets = newAssets(false, nil, "chart.css")
	chartFiles := map[string]func(io.Writer) error{}
	for _, c := range page.Charts {
		one := studyPage{pageAssets: picture.pageAssets, Charts: []*chart{c}}
		chartFiles[c.File] = func(w io.Writer) error { return writePage(w, "study.svg", one) }
	}
	err := writeFiles(dir, map[string]func(io.Writer) error{
		FileStudyPage: func(w io.Writer) error { return writePage(w, "study.html", page) },
		FileStudySVG:  func(w io.Writer) error { return writePage(w, "study.svg", picture) },
		FileStudy:     func(w io.Writer) error { return writeJSON(w, s) },
		FileStudyCSV:  s.writeCSV,
	})
	if len(chartFiles) == 0 {
		return err
	}
	return errors.Join(err, writeFiles(filepath.Join(dir, studyCharts), chartFiles))
}

// studyPage is the data for study.html and study.svg.
type studyPage struct {
	*Study
	pageAssets
	Charts   []*chart
	Sections []studySection
}

// studySection is a measure on the page.
type studySection struct {
	Table
	Charts []*chart
}

func newStudyPage(s *Study) studyPage {
	p := studyPage{Study: s, pageAssets: newAssets(false, nil, "page.css", "chart.css")}
	unsafe, taken := regexp.MustCompile(`[^a-z0-9._-]+`), map[string]bool{}
	for _, m := range s.Shown() {
		section := studySection{s.Table(&m), charts(s, &m)}
		for _, c := range section.Charts {
			name := strings.Trim(unsafe.ReplaceAllString(strings.ToLower(cutTo(c.Title, 60)), "-"), ".-")
			c.File = name + ".svg"
			for n := 2; taken[c.File] || c.File == ".svg"; n++ {
				c.File = fmt.Sprintf("%s_%d.svg", name, n)
			}
			taken[c.File] = true
		}
		p.Charts, p.Sections = append(p.Charts, section.Charts...), append(p.Sections, section)
	}
	return p
}

// placedChart is a chart with its position in a picture.
type placedChart struct {
	*chart
	Left, Top int
}

// picture has charts in two columns.
type picture struct {
	Width, Height int
	Charts        []placedChart
}

// Picture returns the picture with the charts of the page.
func (p studyPage) Picture() (out picture) {
	for row := range slices.Chunk(p.Charts, 2) {
		top := out.Height
		for i, c := range row {
			out.Charts = append(out.Charts, placedChart{c, i * chartWidth, top})
			out.Width, out.Height = max(out.Width, (i+1)*chartWidth), max(out.Height, top+c.Height)
		}
	}
	return out
}
