package record

import (
	"maps"
	"slices"
)

// KillsMet says, for the text of each command step with Step.MetKill, whether that was ever true.
type KillsMet map[string]bool

// With adds the results of other steps or runs. Like append, it may change k, which may be nil.
func (k KillsMet) With(other KillsMet) KillsMet {
	if k == nil {
		return maps.Clone(other)
	}
	for text, met := range other {
		k[text] = k[text] || met
	}
	return k
}

// spared returns a command for which kills have waited, and which none has met, or else "".
func (k KillsMet) spared() string {
	for _, text := range slices.Sorted(maps.Keys(k)) {
		if !k[text] {
			return text
		}
	}
	return ""
}

// KillsMet returns which commands of the run have met a kill.
func (r *Run) KillsMet() (k KillsMet) {
	for _, s := range r.Steps {
		if s.MetKill != nil {
			k = k.With(KillsMet{s.Text: *s.MetKill})
		}
	}
	return k
}
