package interp

import "peerlab.example/peerlab/internal/testcoord/suite"

func (f *stepRunner) runFilters(a *suite.Filters) error {
	f.trace.Details = append(f.trace.Details, a.List...)
	return nil
}
