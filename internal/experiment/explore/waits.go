package explore

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"

	"peerlab.example/peerlab/internal/measure"
	"peerlab.example/peerlab/internal/record"
)

// waitsByLine is measure.Waits, but tells lines with the same text apart.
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
