package report

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// This file converts results for display: the steps of a run become test cases for CI tools, and
// the operations that prove a failure become the bars of a history diagram.

// testCasesOf converts the results of a run to test cases for CI tools. A case reuses the type
// record.Step: Section becomes the name of its group, and Text its name, such as "12: alice init".
func testCasesOf(r *record.Run, results []record.Step) []record.Step {
	return phrase.Each(results, func(s record.Step) record.Step {
		if s.Section != "" && r.Title != "" {
			s.Section = r.Title + ": " + s.Section
		}
		s.Section = cmp.Or(s.Section, titleOf(r))
		switch {
		case s.File != "":
			s.Text = fmt.Sprintf("%s:%d: %s", filepath.Base(s.File), s.Line, s.Name())
		case !s.Outside():
			s.Text = fmt.Sprintf("%d: %s", s.Line, s.Name())
		}
		if s.Line > 0 {
			s.File = cmp.Or(s.File, r.File)
		}
		return s
	})
}

func titleOf(r *record.Run) string { return cmp.Or(r.Title, r.Suite, r.File) }

// failureText returns the error of a test case with its details.
func failureText(c record.Step) string {
	lines := phrase.Each(append([]string{c.Err}, c.Explained()...), phrase.Clean)
	return strings.Join(slices.DeleteFunc(lines, func(l string) bool { return l == "" }), "\n")
}

// historyBar is an operation in the diagram of a history. The axis has one column for each distinct
// start or end time, so that the order is visible even if the times are close together.
type historyBar struct {
	record.Operation
	// From, Width and After count the columns before, in and after the bar. Of is their sum.
	From, Width, After, Of int
	// Open is set if the operation may have taken effect later, because it failed or did not end.
	Open bool
}

func barsOf(ops []record.Operation) []historyBar {
	var times []time.Duration
	for _, o := range ops {
		times = append(times, o.Start, o.End)
	}
	slices.Sort(times)
	times = slices.Compact(times)
	columnOf := func(t time.Duration) int {
		at, _ := slices.BinarySearch(times, t)
		return at
	}
	bars := make([]historyBar, len(ops))
	for i, o := range ops {
		b := historyBar{Operation: o, From: columnOf(o.Start), Of: len(times), Open: !o.Passed()}
		to := columnOf(o.End)
		if b.Open {
			to = b.Of
		}
		b.Width = max(to-b.From, 1)
		b.After = b.Of - b.From - b.Width
		bars[i] = b
	}
	return bars
}
