package suite

import (
	"slices"

	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/record"
)

// decide makes a verdict the result of the step.
func (f *flow) decide(v record.Verdict) error {
	details := slices.Clone(v.Details)
	if v.Basis != "" {
		details = append(details, v.Basis)
	}
	if v.Help != "" {
		details = append(details, "help: "+v.Help)
	}
	if f.rec.Result = v.Result; v.Result != record.Held {
		f.rec.Empty, f.rec.Evidence, f.brokenAt = v.Result == record.Empty, v.Evidence, v.At
		return &crew.Failure{Msg: v.Summary, Details: details}
	}
	if v.Summary != "" {
		f.Details = append(f.Details, v.Summary)
	}
	f.Details = append(f.Details, details...)
	return nil
}
