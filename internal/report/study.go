package report

import (
	"io"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// Study has the measures of many runs of a suite. The runs differ in one number, such as the number
// of peers.
type Study struct {
	// Suite is the name of the suite, and File is its path. Param is the name of the number that
	// varies, and Values has its values in ascending order.
	Suite  string `json:"suite"`
	File   string `json:"file"`
	Param  string `json:"param"`
	Values []int  `json:"values"`
	// Runs is the number of runs for each value. Each run has a different seed, starting with Seed.
	Runs int    `json:"runs"`
	Seed uint64 `json:"seed"`
	// Profile is the gossip profile. Place describes the network. Version is peerlab's.
	Profile string   `json:"profile"`
	Place   string   `json:"network"`
	Version string   `json:"version,omitempty"`
	Series  []Series `json:"series"`
	// Failures describes the runs that failed. Their measures are not in Series.
	Failures []string `json:"failures,omitempty"`
}

// Series has a measure for each value of a study.
type Series struct {
	Name string `json:"name"`
	// Rate is set for numbers per second. Other numbers are seconds.
	Rate   bool    `json:"rate,omitempty"`
	Points []Point `json:"points"`
	// Theory has the expected numbers, if there are any.
	Theory []Theory `json:"theory,omitempty"`
}

// Point has the measures for one value. Each run has several samples, mostly one per peer. Least
// summarizes the smallest sample of each run, Median the median, and Most the largest.
type Point struct {
	Value   int    `json:"value"`
	Runs    int    `json:"runs"`
	Samples int    `json:"samples"`
	Least   Spread `json:"least"`
	Median  Spread `json:"median"`
	Most    Spread `json:"most"`
}

// Spread summarizes a number over several runs.
type Spread struct {
	Mean float64 `json:"mean"`
	Low  float64 `json:"low"`
	High float64 `json:"high"`
}

// The names of the lines in a series.
const (
	LineLeast  = "least"
	LineMedian = "median"
	LineMost   = "most"
)

// Theory has the expected numbers for a line.
type Theory struct {
	// Of is the measured line to compare with. Name is the source of the theory.
	Of   string `json:"of"`
	Name string `json:"name"`
	// Numbers has a number for each of Study.Values. A negative number means unknown.
	Numbers []float64 `json:"numbers"`
}

// Lines returns the names of the lines in a series, the lowest first.
func Lines() []string { return []string{LineLeast, LineMedian, LineMost} }

// Line returns the spread for a line.
func (p Point) Line(name string) Spread {
	return map[string]Spread{LineLeast: p.Least, LineMedian: p.Median, LineMost: p.Most}[name]
}

// Shown formats a number of the series.
func (s *Series) Shown(n float64) string {
	if s.Rate {
		return phrase.PerSecond(n)
	}
	return phrase.Duration(time.Duration(n * float64(time.Second)))
}

// Names of the files of a study.
const (
	FileStudy     = "study.json"
	FileStudyPage = "study.html"
	FileStudySVG  = "study.svg"
)

// WriteStudy writes a study into dir: the numbers, a page, and a picture with all charts.
func WriteStudy(s *Study, dir string) error {
	return writeFiles(dir, map[string]func(io.Writer) error{
		FileStudyPage: func(w io.Writer) error { return writePage(w, "study.html", newStudyPage(s, "page.css", "chart.css")) },
		FileStudySVG:  func(w io.Writer) error { return writePage(w, "study.svg", newStudyPage(s, "chart.css")) },
		FileStudy:     func(w io.Writer) error { return writeJSON(w, s) },
	})
}

// studyPage is the data for study.html and study.svg.
type studyPage struct {
	*Study
	assets
	Charts []chart
}

func newStudyPage(s *Study, styles ...string) studyPage {
	return studyPage{s, newAssets(false, nil, styles...), charts(s)}
}

// Height returns the height of a picture with all charts.
func (p studyPage) Height() int { return (len(p.Charts) + 1) / 2 * chartHeight }

// At returns the expected number for a value of the study.
func (t Theory) At(values []int, value int) (float64, bool) {
	for i, v := range values {
		if v == value && i < len(t.Numbers) && t.Numbers[i] >= 0 {
			return t.Numbers[i], true
		}
	}
	return 0, false
}
