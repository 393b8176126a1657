package workload

import (
	"fmt"
	"slices"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
)

// lineCoverage records whether a line of the workload Mix has tested anything. A typo in a URL or a
// field must neither pass, nor be blamed on the service.
type lineCoverage struct {
	line                 *MixLine
	passed, passedInLoad bool        // whether its command has succeeded
	failure              *mixRequest // the latest request that did not succeed
	unseen               []string    // the fields that a check compares, and that no answer had
	decided              bool        // whether a check was true or false for some answer
}

func newLineCoverage(l *MixLine) *lineCoverage {
	c := &lineCoverage{line: l}
	if l.Check != nil {
		c.unseen = l.Check.Fields()
	}
	return c
}

func (c *lineCoverage) addRequest(q *mixRequest) {
	if q.Passed() {
		c.passed, c.passedInLoad = true, c.passedInLoad || !q.probe
	} else {
		c.failure = q
	}
}

func (c *lineCoverage) addResult(found expect.CaseResult) {
	c.unseen, c.decided = phrase.Without(c.unseen, found.Present), c.decided || !found.Skipped
}

// gap says why the line has tested nothing, or returns "".
func (c *lineCoverage) gap() string {
	switch text, isCheck := c.line.Text, c.line.Check != nil; {
	case !c.passed:
		return fmt.Sprintf("%q never succeeded", text)
	case !isCheck && !c.passedInLoad:
		return fmt.Sprintf("%q never succeeded during the load", text)
	case len(c.unseen) > 0:
		return fmt.Sprintf("no answer had the field %s, which %q compares", c.unseen[0], text)
	case isCheck && !c.decided:
		return fmt.Sprintf("the expression in %q never returned a result", text)
	}
	return ""
}

// gapVerdict returns the verdict for a line that has tested nothing.
func (r *mixRun) gapVerdict(l *MixLine) record.Verdict {
	c := r.coverage[l]
	v := inconclusive(nil, "%s, so the check is inconclusive", c.gap())
	if c.failure != nil && (!c.passed || l.Check == nil) {
		v.Details = []string{r.errorOf(c.failure.operation)}
	}
	return v
}

func (r *mixRun) hasGap(l *MixLine) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.coverage[l].gap() != ""
}

// requireCoverage replaces a pass if some line has tested nothing.
func (r *mixRun) requireCoverage(found record.Verdict) record.Verdict {
	lines := slices.Concat(r.Load(), r.Checks)
	if i := slices.IndexFunc(lines, r.hasGap); i >= 0 && found.Result == record.CheckPassed {
		return r.gapVerdict(lines[i])
	}
	return found
}
