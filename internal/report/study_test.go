package report

import (
	"bytes"
	"encoding/csv"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/measure"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testkit/released"
)

const evilName = "=</script><script>alert(1)</script>\"><img src=x onerror=alert(1)>\x1b[2J]]>/../x"

// studied returns a study of two params, with names that contain markup. The delay has no value at the third
// point, and is Never at the fifth.
func studied() *Study {
	s := &Study{
		Suite: evilName, File: evilName, Runs: 2, Seed: 1, Failures: []string{evilName},
		Axes: []Axis{{"seed", []string{"-1", "20", "500"}, []float64{-1, 20, 500}}, {evilName, []string{"a", evilName}, nil}},
	}
	delay := StudyMeasure{Name: evilName, Unit: record.Nanoseconds, Theory: map[string]string{"p50": evilName}}
	for i, n := range []record.Number{3e8, 4e8, 0, 5e8, record.Never, 6e8} {
		s.Points = append(s.Points, Point{Values: []string{s.Axes[0].Values[i/2], s.Axes[1].Values[i%2]}, Runs: 2, Dir: PointDir(i)})
		c := Cell{Expected: map[string]record.Number{"p50": 2e8}, Gaps: []StudyWarning{{Example: evilName}}}
		if n != 0 {
			e := measure.OverRuns([]record.Number{n, n + 2e7})
			c.Runs, c.Count, c.Figures = 2, 20, map[string]measure.Estimate{"p50": e, "p95": e}
		}
		delay.Cells = append(delay.Cells, c)
	}
	delay.Cells[0].BrokeOff = 1
	s.Measures = []StudyMeasure{delay, {Name: "nothing", Unit: record.Share, Cells: make([]Cell, 6)}}
	taken := measure.New(evilName, record.Nanoseconds, []record.Sample{{Value: -5e8}, {Value: record.Never}})
	taken.Warnings = []record.Warning{{Text: "@gap"}}
	s.Trials = []Trial{{Point: 1, Seed: 2, Failure: "-x", BrokeOff: true, Measures: []record.Measure{taken}}}
	return s
}

// wellFormed checks that a text is valid XML, and returns the number of elements by name.
func wellFormed(t *testing.T, text []byte) map[string]int {
	t.Helper()
	count := map[string]int{}
	d := xml.NewDecoder(bytes.NewReader(text))
	for {
		token, err := d.Token()
		if errors.Is(err, io.EOF) {
			return count
		}
		if err != nil {
			t.Fatalf("invalid XML: %v at byte %d: %.200q", err, d.InputOffset(), text[max(0, d.InputOffset()-100):])
		}
		if e, ok := token.(xml.StartElement); ok {
			count[e.Name.Local]++
			for _, a := range e.Attr {
				if strings.HasPrefix(a.Name.Local, "on") {
					t.Errorf("the XML has the event handler %s", a.Name.Local)
				}
			}
		}
	}
}

func TestStudyFiles(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "seen")
	if err := WriteStudy(studied(), dir); err != nil {
		t.Fatal(err)
	}
	read := func(name string) []byte {
		text, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		if bytes.Contains(text, []byte("<script")) || bytes.Contains(text, []byte{0x1b}) {
			t.Errorf("%s has a name that is not escaped", name)
		}
		return text
	}
	picture := wellFormed(t, read(FileStudySVG))
	if picture["script"] > 0 || picture["svg"] != 4 || picture["style"] != 1 {
		t.Errorf("the picture has the elements %v, want 4 svg, 1 style and no script", picture)
	}
	page := string(read(FileStudyPage))
	for _, want := range []string{"310ms ±130ms", "study-runs/point-6/report.html", "dashed: expected", "default-src &#39;none&#39;"} {
		if !strings.Contains(page, want) {
			t.Errorf("the page has no %q", want)
		}
	}
	read(FileStudy)
	if alone := wellFormed(t, read("study-charts/nothing-mean.svg")); alone["svg"] != 2 || alone["style"] != 1 {
		t.Errorf("a single chart has the elements %v, want 2 svg and 1 style", alone)
	}
	kept := &record.Run{Title: "kept", Steps: []record.Step{{Line: 1, Status: record.Passed}}}
	err := errors.Join(Write(kept, filepath.Join(dir, PointDir(0))), ClearStudy(dir))
	if left, _ := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("clearing has left %v, with the error %v", left, err)
	}
}

func TestStudyCSV(t *testing.T) {
	t.Parallel()
	var out bytes.Buffer
	if err := studied().writeCSV(&out); err != nil {
		t.Fatal(err)
	}
	got, err := csv.NewReader(&out).ReadAll()
	text := "'" + evilName
	want := [][]string{
		{"param_seed", text, "seed", "result", "measure", "unit", "count", "missed", "mean", "min", "p50", "p95", "p99", "max", "gaps", "failure"},
		{"-1", text, "2", "broke off", text, "s", "2", "1", "Inf", "-0.5", "-0.5", "Inf", "Inf", "Inf", "'@gap", "'-x"},
		{"-1", text, "2", "broke off", "nothing", "share", "0", "0", "", "", "", "", "", "", "", "'-x"},
	}
	if d := cmp.Diff(want, got); err != nil || d != "" {
		t.Error(err, d)
	}
	for _, formula := range []string{"+a", "-1+1", "\t1", "\r1"} {
		if got := escapeFormula(formula); got != "'"+formula {
			t.Errorf("%q stays a formula: %q", formula, got)
		}
	}
}

// Other programs read the columns by name.
func TestStudyCSVKeepsReleasedColumns(t *testing.T) {
	t.Parallel()
	for _, commit := range released.With("grid/study.csv") {
		old, err := fs.ReadFile(released.Files(commit), "grid/study.csv")
		var today strings.Builder
		s := &Study{Axes: []Axis{{Name: "n"}, {Name: "delay"}, {Name: "text"}}}
		if err := errors.Join(err, s.writeCSV(&today)); err != nil {
			t.Fatal(err)
		}
		if want, _, _ := strings.Cut(string(old), "\n"); today.String() != want+"\n" {
			t.Errorf("%s: got the columns %s, want %s", commit, &today, want)
		}
	}
}

// A curve has a dot for each figure. Its line passes through no point that is unknown or Never.
func TestChart(t *testing.T) {
	t.Parallel()
	s := studied()
	c := charts(s, &s.Measures[0])[0]
	broken, whole := c.Curves[0], c.Curves[1]
	if len(broken.Dots) != 2 || strings.Contains(broken.Path, "L") || strings.Count(whole.Path, "L") != 2 || whole.Theory == "" {
		t.Fatalf("got the curves %+v and %+v", broken, whole)
	}
	if first, never := broken.Dots[0], broken.Dots[1]; !first.Hollow || first.Bar == "" || never.Bar != "" || c.Rows[0] != (axisTick{never.Y, "never"}) {
		t.Errorf("got the dots %+v and the rows %v", broken.Dots, c.Rows)
	}
}

func TestChartNamesCutBars(t *testing.T) {
	t.Parallel()
	s := studied()
	before := charts(s, &s.Measures[0])[0].cut
	s.Measures[0].Cells[1].Figures["p50"] = measure.OverRuns([]record.Number{1e8, 9e8})
	c := charts(s, &s.Measures[0])[0]
	if last := c.Keys[len(c.Keys)-1].Text; before || last != "bars are clipped to the plot" {
		t.Errorf("got the last key %q, and a cut with short bars: %v", last, before)
	}
}

func TestPositions(t *testing.T) {
	t.Parallel()
	for want, numbers := range map[string][]float64{
		"[0.00 0.25 0.50 1.00] false": {1, 2, 3, 5},
		"[0.00 0.33 0.67 1.00] true":  {0, 1, 10, 100},
		"[0.00 0.25 0.50 1.00] true":  {1, 10, 100, 10000},
		"[0.00 0.01 0.02 1.00] false": {-1, 0, 1, 99},
		"[0.00 0.33 0.67 1.00] false": nil,
	} {
		at, logarithmic := axisPositions(Axis{Values: make([]string, 4), Numbers: numbers})
		if got := fmt.Sprintf("%.2f %v", at, logarithmic); got != want {
			t.Errorf("%v: got %s, want %s", numbers, got, want)
		}
	}
}

func TestScale(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		unit          record.Unit
		numbers, ends []float64
		want          string
	}{
		{record.Share, []float64{0.97, 0.99}, []float64{0.96, 1.2}, "[96% 97% 98% 99% 100%]"},
		{record.Share, []float64{0.9992}, nil, "[99.92% 99.94% 99.96% 99.98% 100%]"},
		{record.Share, []float64{1}, nil, "[0% 20% 40% 60% 80% 100%]"},
		{record.Unitless, []float64{-3, 2}, nil, "[-3 -2 -1 0 1 2]"},
		{record.Unitless, []float64{2}, []float64{-50, 54}, "[0 1 2 3]"},
		{record.Nanoseconds, []float64{170e9}, nil, "[0s 1m0s 2m0s 3m0s]"},
		{record.PerSecond, nil, nil, "[0/s 0.2/s 0.4/s 0.6/s 0.8/s 1/s]"},
	} {
		labels := phrase.Each(newScale(tt.unit, tt.numbers, tt.ends).ticks(), func(n float64) string { return tt.unit.Format(record.Number(n)) })
		if got := fmt.Sprint(labels); got != tt.want {
			t.Errorf("%v: got %s, want %s", tt.numbers, got, tt.want)
		}
	}
}

func TestRoundStep(t *testing.T) {
	t.Parallel()
	for n, want := range map[float64]float64{0: 1, 0.3: 0.5, 0.5: 0.5, 0.51: 1, 1.2: 2, 7: 10, 23: 50, 1e-9: 1e-9} {
		if got := roundStep(n); fmt.Sprintf("%.3g", got) != fmt.Sprintf("%.3g", want) {
			t.Errorf("roundStep(%v) = %v, want %v", n, got, want)
		}
	}
}
