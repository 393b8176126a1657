package suite

import "peerlab.example/peerlab/internal/testcoord/words"

// Edition is the header line that turns on all better defaults. Released suites keep their meaning,
// so a new default needs such a line.
const Edition = "edition 2"

// Demands are what a suite requires of its programs without a line that says so.
type Demands struct {
	// SteadyService requires a series of successful requests after the faults, not only a single one.
	SteadyService bool
	// MonotonicReads requires that a peer's reads of a set keep the values that it has returned.
	MonotonicReads bool
	// Responses requires that a server answers or closes each HTTP request of a workload.
	Responses bool
	// NoHandlerPanics fails the run if Go's net/http logs a panic that it has recovered.
	NoHandlerPanics bool
}

func init() {
	kinds["edition"] = &lineKind{
		header: true, args: 1, example: Edition, parse: (*parser).edition, table: "header",
		rows: []docRow{{Edition, "turns on the current defaults; also counts in an included file"}},
	}
}

// edition turns the edition into settings. No other code knows its number.
func (p *parser) edition(l words.Line) (any, error) {
	p.suite.Strict = true
	p.suite.Demands = Demands{SteadyService: true, MonotonicReads: true, Responses: true, NoHandlerPanics: true}
	return nil, l.MustEndAt(2)
}
