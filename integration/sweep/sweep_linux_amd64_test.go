package sweep

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"peerlab.example/peerlab/integration/program"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/report"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

var (
	onlyCells = flag.String("cells", "", "run only the cells whose name matches this `regexp`")
	checkout  = flag.String("checkout", "../..", "test the peerlab in this `directory`, such as an earlier release")
)

func TestSweep(t *testing.T) {
	t.Parallel()
	l := lab{peerlab: program.Build(t, filepath.Join(*checkout, "cmd/peerlab"))}
	selected := regexp.MustCompile(*onlyCells)
	cells := slices.DeleteFunc(allCells(), func(c cell) bool {
		return !selected.MatchString(c.name()) || testing.Short() && !c.inSample
	})
	if len(cells) == 0 {
		t.Fatalf("no cell matches %q", selected)
	}
	t.Logf("%d cells", len(cells))
	const batchSize = 100 // starting peerlab costs as much as ten cells
	for batch := range slices.Chunk(cells, batchSize) {
		t.Run("batch", func(t *testing.T) {
			t.Parallel()
			l.testCells(t, batch)
		})
	}
}

// lab runs cells.
type lab struct{ peerlab string }

// testCells runs cells with a single command, and reports those that break the law.
func (l lab) testCells(t *testing.T, cells []cell) {
	dir := t.TempDir()
	if err := os.CopyFS(filepath.Join(dir, "store"), os.DirFS("testdata/store")); err != nil {
		t.Fatal(err)
	}
	var files []string
	for i, c := range cells {
		files = append(files, testfile.Write(t, filepath.Join(dir, fmt.Sprintf("cell%d.lab", i)), c.suite()))
	}
	reports := t.TempDir()
	output, _ := l.execute(t, append([]string{"run", "--fast", "--seed", "1", "--report", reports}, files...)...)
	for i, c := range cells {
		path := reports
		if len(cells) > 1 {
			path = filepath.Join(reports, fmt.Sprintf("cell%d-1", i))
		}
		run, err := report.Read(path)
		if err != nil {
			t.Fatalf("%v\n%s", err, output)
		}
		if problem := l.problem(t, c, files[i], run); problem != "" {
			t.Errorf("%s: %s\n%s\n%s", c.name(), problem, c.suite(), describe(run))
		}
	}
}

// problem returns how the run of a cell breaks the law, or "".
func (l lab) problem(t *testing.T, c cell, file string, run *record.Run) string {
	isFault := func(s record.Step) bool { return strings.HasPrefix(s.Text, "lab ") }
	isViolation := func(s record.Step) bool { return s.Result == record.CheckViolated }
	switch {
	case slices.ContainsFunc(run.Failures(), isFault):
		return "the addition fails, so the cell tests nothing"
	case c.defect == correct:
		if !run.OK() {
			return "the correct store fails"
		}
	case run.OK() && c.hasExcuse():
		if !namesExcuse.MatchString(describe(run)) {
			return "the run passes, and does not name the excuse"
		}
	case run.OK():
		return "the run passes"
	case !slices.ContainsFunc(run.Failures(), isViolation):
		// A search may tolerate such a failure if another seed passes. Only seed 1 has the defect.
		output, code := l.execute(t, "explore", "--fast", "--jobs", "1", "--shrink", "0", "--seeds", "1..2", file)
		if code != 1 {
			return fmt.Sprintf("the run fails, but a search has exit code %d\n%s", code, output)
		}
	}
	return ""
}

func (l lab) execute(t *testing.T, args ...string) (output string, code int) {
	cmd := exec.CommandContext(t.Context(), l.peerlab, args...)
	cmd.Dir = *checkout // peerlab builds its coordinator from there
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		t.Fatal(err)
	}
	return string(out), cmd.ProcessState.ExitCode()
}

// describe returns what the checks and the failed steps of a run have said.
func describe(run *record.Run) string {
	var lines []string
	for _, s := range run.Results() {
		if s.Result == "" && s.Status != record.Failed {
			continue
		}
		lines = append(lines, fmt.Sprintf("line %d %s: %s", s.Line, s.Status, s.Err))
		lines = append(lines, s.Details...)
		for _, w := range s.Warnings {
			lines = append(lines, "warning: "+w.Text)
		}
	}
	return strings.Join(append(lines, record.WarningLines(run.Warnings)...), "\n")
}
