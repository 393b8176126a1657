package explore

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// suiteText is the main file of a suite. Shrinking derives variants from it, in which "faults"
// blocks replace the chaos lines.
type suiteText struct {
	lines  []string
	chaos  map[int]*chaosLine // by line number
	params []string           // the lines for params of included files that the user has set
}

// chaosLine is a line "lab chaos" or "lab churn".
type chaosLine struct {
	span       suite.Span
	limits     string // as the suite spells them
	before     string // its indentation and conditions
	background bool
}

// block returns the "faults" block that replaces the line, with the same limits. If maxLength is
// not 0, a block in the foreground lasts at most that long. For example, "lab chaos for 30s"
// becomes "faults for 30s", a line for each fault, and "end".
func (l *chaosLine) block(faults []record.TimedFault, maxLength time.Duration) []string {
	span := l.span.Spelled // as the suite has it: "for 30s" or "between steps"
	switch {
	case l.background && !l.span.Between: // "between steps" takes no "&"
		span += " &"
	case maxLength > 0 && maxLength < l.span.For.V:
		span = fmt.Sprint("for ", maxLength)
	}
	if l.limits != "" {
		span = l.limits + " " + span
	}
	indent := l.before[:len(l.before)-len(strings.TrimLeft(l.before, " \t"))]
	lines := []string{l.before + "faults  " + span}
	for _, f := range faults {
		lines = append(lines, indent+"  lab     "+strings.TrimPrefix(f.String(), "lab "))
	}
	return append(lines, indent+"end")
}

// beforeLab matches the indentation and the conditions of a line.
var beforeLab = regexp.MustCompile(`^\s*(\[[^\]]*\]\s*)*`)

// newText returns the text of a suite. added is Config.Chaos: a line "lab chaos … between steps"
// that the user wants appended, or "".
func newText(s *suite.Suite, src []byte, added string) *suiteText {
	whole := strings.TrimSuffix(strings.TrimPrefix(string(src), "\ufeff"), "\n")
	t := &suiteText{lines: strings.Split(whole, "\n"), chaos: map[int]*chaosLine{}}
	// The "paths" line says where relative paths begin. A variant is saved elsewhere, and gets its
	// own from Config.Head.
	if s.PathsLine > 0 {
		t.lines[s.PathsLine-1] = ""
	}
	t.keepSettings(s)
	for _, step := range s.Chaos {
		if step.File != "" { // it is in an included file, which is not rewritten
			continue
		}
		l := &chaosLine{before: beforeLab.FindString(t.lines[step.Line-1]), background: step.Background}
		switch a := step.Action.(type) {
		case *suite.Chaos:
			l.span, l.limits = a.Span, a.Limits.Spelled
		case *suite.Churn:
			l.span = a.Span
		}
		t.chaos[step.Line] = l
	}
	if added != "" {
		t.lines = append(t.lines, "", added)
		t.chaos[len(t.lines)] = &chaosLine{span: suite.Span{Between: true, Spelled: "between steps"}}
	}
	return t
}

// keepSettings writes the params of the search into the text, and removes its own seed line, so
// that a variant reproduces its run without any command-line flags.
func (t *suiteText) keepSettings(s *suite.Suite) {
	if s.SeedLine > 0 { // Config.Head has the seed
		t.lines[s.SeedLine-1] = ""
	}
	for _, p := range s.Params {
		switch line := "param   " + p.Name + " = " + command.Quote(p.Value); {
		case !p.Set:
		case p.Line > 0:
			t.lines[p.Line-1] = line
		default:
			t.params = append(t.params, line)
		}
	}
}

// randomFaults returns the faults that the lines "lab chaos" of the text have caused in a run of a
// variant. It omits those of included files, which have a File.
func (t *suiteText) randomFaults(r *record.Run, v suiteVariant) (faults []record.TimedFault) {
	for _, f := range r.TimedFaults {
		if f.Line = v.origin(f.Line); f.File == "" && t.chaos[f.Line] != nil {
			faults = append(faults, f)
		}
	}
	return faults
}

// suiteVariant is a rewritten text of the suite, for a simulation to run.
type suiteVariant struct {
	src []byte
	// origins has, for each line of src, its line number in the original suite, or 0 if it was
	// added. It is nil if the lines are the same.
	origins []int
	// processKills makes each kill end only the process, instead of cutting the power.
	processKills bool
}

func (v *suiteVariant) add(origin int, lines ...string) {
	for _, line := range lines {
		v.src, v.origins = append(append(v.src, line...), '\n'), append(v.origins, origin)
	}
}

// origin returns the line of the suite from which a line comes.
func (v *suiteVariant) origin(line int) int {
	if line < 1 || line > len(v.origins) {
		return line
	}
	return v.origins[line-1]
}

// withChaosLines returns the text with its lines "lab chaos".
func (t *suiteText) withChaosLines() (v suiteVariant) {
	for i, line := range t.lines {
		v.add(i+1, line)
	}
	return v
}

// withScriptedFaults returns the text with the lines head in front, and with each chaos line
// replaced by a "faults" block that lists that line's faults. If maxLength is not 0, it caps the
// length of the blocks.
func (t *suiteText) withScriptedFaults(head []string, faults []record.TimedFault, maxLength time.Duration) (v suiteVariant) {
	v.add(0, head...)
	v.add(0, t.params...)
	for i, line := range t.lines {
		if l := t.chaos[i+1]; l != nil {
			own := slices.DeleteFunc(slices.Clone(faults), func(f record.TimedFault) bool { return f.Line != i+1 })
			v.add(i+1, l.block(own, maxLength)...)
		} else {
			v.add(i+1, line)
		}
	}
	return v
}
