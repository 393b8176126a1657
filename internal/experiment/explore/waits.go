package explore

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"

	"peerlab.example/peerlab/internal/measure"
	"peerlab.example/peerlab/internal/record"
)

// waitsByLine returns how long each expectation of a run has waited, as one measure for each line.
// measure.Waits groups steps by their text, so lines with the same text first get their file and
// line number as a prefix.
func waitsByLine(r *record.Run) []record.Measure {
	places, repeated := map[string]record.Place{}, map[string]bool{}
	for _, s := range r.Steps {
		at := record.Place{File: s.File, Line: s.Line}
		if other, seen := places[s.Text]; seen && other != at {
			repeated[s.Text] = true
		}
		places[s.Text] = at
	}
	steps := slices.Clone(r.Steps)
	for i, s := range steps {
		if repeated[s.Text] {
			steps[i].Text = fmt.Sprintf("%s:%d: %s", filepath.Base(cmp.Or(s.File, r.File)), s.Line, s.Text)
		}
	}
	return measure.Waits(&record.Run{Steps: steps})
}
