package report

import (
	"bytes"
	"cmp"
	"embed"
	"encoding/json"
	"encoding/xml"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/template"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// ciFiles has the templates of the reports for CI tools. Jenkins and GitLab read junit.xml. It has
// the order of elements in Jenkins' schema (junit-10.xsd of its xUnit plugin). run.tap has one run
// in TAP version 14 (testanything.org/tap-version-14-specification.html).
//
//go:embed ci
var ciFiles embed.FS

// testSuite is a run for CI tools. It has a test case for each step, problem and invariant.
type testSuite struct {
	*record.Run
	Title string
	Cases []record.Step
}

// newTestSuite converts a run for CI tools. It gives each case a unique pair of group and name,
// because GitLab and Jenkins merge the results of cases with the same pair. The pair depends only
// on the position of the case in its suite, so that CI tools can compare runs.
func newTestSuite(r *record.Run) testSuite {
	type pair struct{ group, name string }
	seen := map[pair]bool{}
	cases := phrase.Each(testCasesOf(r, r.Results()), func(s record.Step) record.Step {
		name := s.Text
		for n := 2; seen[pair{s.Section, s.Text}]; n++ {
			s.Text = fmt.Sprintf("%s (%d)", name, n)
		}
		seen[pair{s.Section, s.Text}] = true
		if s.Status == record.Failed { // CI tools show each case alone, so repeat the run's warnings
			s.Details = slices.Concat(s.Details, record.WarningLines(r.Unsupported()))
		}
		return s
	})
	return testSuite{Run: r, Title: cmp.Or(r.Suite, r.File), Cases: cases}
}

// Number returns the number of cases with this verdict.
func (s testSuite) Number(verdict string) (n int) {
	for _, c := range s.Cases {
		if verdictOf(c) == verdict {
			n++
		}
	}
	return n
}

// verdictOf returns the name of the JUnit element for the result of a case, or "" if it passed. A
// failed step is a "failure". Any other problem of a run is an "error".
func verdictOf(c record.Step) string {
	switch {
	case c.Status == record.Skipped:
		return "skipped"
	case c.Status != record.Failed:
		return ""
	case c.Outside():
		return "error"
	}
	return "failure"
}

// WriteJUnit writes runs as JUnit XML. Characters that XML does not allow are replaced.
func WriteJUnit(w io.Writer, runs ...*record.Run) error {
	all := struct {
		testSuite
		Suites []testSuite
	}{testSuite{Run: &record.Run{}}, phrase.Each(runs, newTestSuite)}
	for _, s := range all.Suites {
		all.Cases = append(all.Cases, s.Cases...)
		all.Duration += s.Duration
	}
	text, err := executeCITemplate("junit.xml", all)
	if err == nil {
		_, err = fmt.Fprintln(w, text)
	}
	return err
}

// WriteTAP writes runs as TAP. Several runs are subtests of one document.
func WriteTAP(w io.Writer, runs ...*record.Run) error {
	var out bytes.Buffer
	fmt.Fprintln(&out, "TAP version 14")
	if len(runs) != 1 {
		fmt.Fprintf(&out, "1..%d\n", len(runs))
	}
	for i, r := range runs {
		text, err := executeCITemplate("run.tap", newTestSuite(r))
		if err != nil {
			return err
		}
		if len(runs) > 1 {
			verdict, name := "ok", tapText(titleOf(r))
			if !r.OK() {
				verdict = "not ok"
			}
			text = strings.ReplaceAll(text, "\n", "\n    ")
			text = fmt.Sprintf("# Subtest: %s\n    %s\n%s %d - %s", name, text, verdict, i+1, name)
		}
		fmt.Fprintln(&out, text)
	}
	_, err := w.Write(out.Bytes())
	return err
}

// executeCITemplate executes a template in ciFiles. The result does not end with a newline.
func executeCITemplate(name string, data any) (string, error) {
	var out strings.Builder
	t, err := template.New(name).Funcs(template.FuncMap{
		"exact": formatExact, "json": jsonText, "tap": tapText, "verdict": verdictOf,
		"xml":          func(s string) string { return xmlText(phrase.Clean(s)) },
		"text":         func(c record.Step) string { return xmlText(failureText(c)) },
		"next":         func(i int) int { return i + 1 },
		"seconds":      func(d time.Duration) string { return fmt.Sprintf("%.3f", d.Seconds()) },
		"milliseconds": func(d time.Duration) string { return fmt.Sprintf("%.3f", d.Seconds()*1000) },
	}).ParseFS(ciFiles, "ci/"+name)
	if err == nil {
		err = t.Execute(&out, data)
	}
	return strings.TrimSuffix(out.String(), "\n"), err
}

// formatExact formats a number of a measure. It keeps all digits of a duration.
func formatExact(m record.Measure, n record.Number) string {
	if m.Unit != record.Nanoseconds || n == record.Never {
		return m.Format(n)
	}
	return time.Duration(n).String()
}

func xmlText(s string) string {
	var out strings.Builder
	_ = xml.EscapeText(&out, []byte(s)) // a Builder returns no errors
	return out.String()
}

// tapText returns a text as a valid description: one line without directives.
func tapText(s string) string {
	return strings.NewReplacer(`\`, `\\`, `#`, `\#`).Replace(phrase.Clean(s))
}

// jsonText returns a text as JSON, which is also valid YAML 1.2.
func jsonText(s string) string {
	text, _ := json.Marshal(phrase.Clean(s)) // strings can always be encoded
	return string(text)
}
