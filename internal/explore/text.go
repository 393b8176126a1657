package explore

import (
	"regexp"
	"strings"

	"peerlab.example/peerlab/internal/testcoord/record"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// text is the main file of a suite, from which variants are made.
type text struct {
	lines []string
	// blocks has the first line of the block that can replace a line "lab chaos", by its number.
	blocks map[int]string
}

// beforeLab matches the indentation and the conditions of a line.
var beforeLab = regexp.MustCompile(`^\s*(\[[^\]]*\]\s*)*`)

// newText returns the text of a suite. added is a line "lab chaos … between steps" for its end, or "".
func newText(s *suite.Suite, src []byte, added string) *text {
	whole := strings.TrimSuffix(strings.TrimPrefix(string(src), "\ufeff"), "\n")
	t := &text{lines: strings.Split(whole, "\n"), blocks: map[int]string{}}
	for _, step := range s.Chaos {
		if a, ok := step.Action.(*suite.Chaos); ok && step.File == "" {
			first := beforeLab.FindString(t.lines[step.Line-1]) + "faults  " + a.Typed
			if step.Background && !a.Between {
				first += " &"
			}
			t.blocks[step.Line] = first
		}
	}
	if added != "" {
		t.lines = append(t.lines, "", added)
		t.blocks[len(t.lines)] = "faults  between steps"
	}
	return t
}

// random returns the faults that the lines "lab chaos" of the text have caused in a run of a variant.
func (t *text) random(r *record.Run, v variant) (faults []record.TimedFault) {
	for _, f := range r.TimedFaults {
		if f.Line = v.origin(f.Line); f.File == "" && t.blocks[f.Line] != "" {
			faults = append(faults, f)
		}
	}
	return faults
}

// variant is a text that a simulation runs.
type variant struct {
	src []byte
	// origins has the number of each line in the suite, or 0. It is nil if the lines are the same.
	origins []int
}

func (v *variant) add(origin int, lines ...string) {
	for _, line := range lines {
		v.src, v.origins = append(append(v.src, line...), '\n'), append(v.origins, origin)
	}
}

// origin returns the line of the suite from which a line comes.
func (v *variant) origin(line int) int {
	if line < 1 || line > len(v.origins) {
		return line
	}
	return v.origins[line-1]
}

// drawn returns head, and then the text with its lines "lab chaos".
func (t *text) drawn(head []string) (v variant) {
	v.add(0, head...)
	for i, line := range t.lines {
		v.add(i+1, line)
	}
	return v
}

// plain is like drawn, but replaces each line "lab chaos" with a block that has these faults.
func (t *text) plain(head []string, faults []record.TimedFault) (v variant) {
	v.add(0, head...)
	for i, line := range t.lines {
		first := t.blocks[i+1]
		if first == "" {
			v.add(i+1, line)
			continue
		}
		indent := first[:len(first)-len(strings.TrimLeft(first, " \t"))]
		v.add(i+1, first)
		for _, f := range faults {
			if f.Line == i+1 {
				v.add(i+1, indent+"  lab     "+strings.TrimPrefix(f.String(), "lab "))
			}
		}
		v.add(i+1, indent+"end")
	}
	return v
}
