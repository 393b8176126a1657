package suite

import (
	"strings"
	"time"

	"peerlab.example/peerlab/internal/testcoord/words"
)

// Span is how long faults go on: "for D" or "between steps".
type Span struct {
	For     words.Value[time.Duration]
	Between bool
	// Spelled has "for D" or "between steps" as the suite spells them.
	Spelled string
}

// span parses the option "for D" or "between steps" into s. step is the line's keyword, such as
// "lab chaos", for errors.
func (p *parser) span(given words.GivenOptions, step string, s *Span) error {
	s.Spelled, s.Between = given.Spelled(optFor, optBetween), given.Has(optBetween)
	switch {
	case s.Spelled == "":
		return words.ErrorAt(p.current.Col(len(p.current.Words)), "", "%s needs a duration; example: %s for 30s", strings.TrimPrefix(step, "lab "), step)
	case !s.Between:
		return given.Duration(optFor, 1, &s.For)
	case given.Has(optFor):
		return words.ErrorAt(given[optFor].Col(0), "", `"for" cannot be combined with "between steps"`)
	}
	return p.between(given[optBetween])
}
