package interp

import "peerlab.example/peerlab/internal/testcoord/suite"

// runFilters runs one of the legacy test commands, such as "testfilters". They do nothing at run
// time but print the list of filters that the parser has prepared, if there is one.
func (f *stepRunner) runFilters(a *suite.Filters) error {
	f.trace.Details = append(f.trace.Details, a.List...)
	return nil
}
