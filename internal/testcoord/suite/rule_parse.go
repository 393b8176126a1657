package suite

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// ruleParts are the words of a rule, from left to right. A part that the line lacks has no words.
//
//	at most   1 of    all !alice   within 2s   answer role = leader
//	bound     count   who          when        claim
type ruleParts struct {
	bound, count, who, when, claim words.Line
	// afterCount is who, when and claim together.
	afterCount words.Line
}

// splitRule splits any line into the parts of a rule. It checks nothing: readRule does that.
func splitRule(l words.Line) (parts ruleParts) {
	if n, found := findCount(l); found {
		parts.bound, l = l.Cut(n)
		parts.count, l = l.Cut(2)
	}
	parts.afterCount = l
	parts.who, l = words.CutPeers(l)
	if isWhen(l) {
		parts.when, l = l.Cut(2)
	}
	parts.claim = l
	return parts
}

// findCount returns the index of N in a line that begins with "[at most|at least|exactly] N of".
// It also finds a count with a mistake, so that the error is about the count, and not about a peer.
func findCount(l words.Line) (n int, found bool) {
	switch {
	case l.Is(0, "at") && (l.Is(1, "most") || l.Is(1, "least")):
		return 2, true
	case l.Is(0, "exactly") && l.Is(2, "of"):
		return 1, true
	case l.Is(1, "of"):
		return 0, true
	case isNumber(l) && !isComparison(l.After(1)): // "of" is missing
		return 0, true
	}
	for n := 1; n <= 2; n++ { // the words before N are wrong, as in "most 1 of"
		if isNumber(l.After(n)) && l.Is(n+1, "of") && !isComparison(l.After(n-1)) {
			return n, true
		}
	}
	return 0, false
}

func (parts ruleParts) hasCount() bool { return len(parts.bound.Words)+len(parts.count.Words) > 0 }

// isRule reports whether the words are meant as a rule, and not as another kind of expectation.
func (parts ruleParts) isRule() bool {
	return parts.hasCount() || parts.claim.Is(0, "agree") || isSatisfy(parts.claim) || isAgreeOn(parts.afterCount)
}

// These functions report how a line begins.

func isNumber(l words.Line) bool {
	_, err := strconv.Atoi(l.First())
	return err == nil
}

func isComparison(l words.Line) bool {
	return l.Is(0, "~") || slices.Contains(words.Operators, l.First())
}

func isAgreeOn(l words.Line) bool { return l.Is(0, "agree") && l.Is(1, "on") }

func isSatisfy(l words.Line) bool { return l.Is(0, "satisfy") || l.Is(0, "satisfies") }

func isCondition(l words.Line) bool {
	return l.Is(0, "answer") || slices.Contains(expect.Names(), l.First())
}

// readRule parses a rule. limit is the default for "within". readWho parses and keeps the peers.
func (p *parser) readRule(l words.Line, limit time.Duration, readWho func(words.Line) error) (Rule, error) {
	parts := splitRule(l)
	r := Rule{When: expect.Within, Limit: words.Known(limit)}
	if err := r.readCount(parts); err != nil {
		return r, err
	}
	if err := p.checkHasWho(parts); err != nil {
		return r, err
	}
	if err := readWho(parts.who); err != nil {
		return r, err
	}
	if err := r.readWhen(parts.when); err != nil {
		return r, err
	}
	err := p.readClaim(&r, parts)
	return r, err
}

// readCount parses "[at most|at least|exactly] N of", if the rule has it.
func (r *Rule) readCount(parts ruleParts) (err error) {
	if !parts.hasCount() {
		return nil
	}
	if r.Form, err = readBound(parts.bound); err != nil {
		return err
	}
	l := parts.count
	if r.N, err = l.Int(0); err != nil {
		return err
	}
	switch {
	case l.Part(0, 1).UsesPeer():
		return words.ErrorAt(l.Col(0), "", "$SELF and $I do not work in a count, which is the same for all peers")
	case !l.Is(1, "of"):
		return words.ErrorAt(l.Col(1), "", `missing "of" and peers after the count; example: at most 1 of all`)
	case r.Form == atLeast && r.N.Known() && r.N.V == 0:
		return words.ErrorAt(l.Col(0), "", `"at least 0" is always true`)
	}
	return nil
}

// readBound parses the words before "N of".
func readBound(l words.Line) (ruleForm, error) {
	switch {
	case len(l.Words) == 0, len(l.Words) == 1 && l.Is(0, "exactly"):
		return exactly, nil
	case l.Is(0, "at") && l.Is(1, "most"):
		return atMost, nil
	case l.Is(0, "at") && l.Is(1, "least"):
		return atLeast, nil
	}
	hint := phrase.Nearest(l.Text(), []string{"at most", "at least", "exactly"})
	return "", words.ErrorAt(l.Col(0), hint,
		"invalid quantifier %q; examples: at most 1 of all, at least 1 of all, or 1 of all", l.Text())
}

// checkHasWho returns an error if the claim appears in the place of the peers.
func (p *parser) checkHasWho(parts ruleParts) error {
	switch l := parts.afterCount; {
	case isAgreeOn(l) && !parts.hasCount():
		return words.ErrorAt(l.Col(0), "all "+l.Text(), "missing peers before \"agree\"")
	case p.startsWithPredicate(l):
		return words.ErrorAt(l.Col(0), "all "+l.Text(), "missing peers at the start of the rule")
	}
	return nil
}

// readWhen parses "within D" or "always D", if the rule has it.
func (r *Rule) readWhen(l words.Line) (err error) {
	if len(l.Words) == 0 {
		return nil
	}
	r.When = whenOf(l)
	if r.When == expect.Never {
		return words.ErrorAt(l.Col(0), "", "\"never\" is not allowed in a rule; use \"always\", as in: at most 1 of all always 30s …")
	}
	r.Limit, err = l.Duration(1)
	return err
}

// readClaim parses CONDITION, "agree on VALUE" or "satisfy NAME".
func (p *parser) readClaim(r *Rule, parts ruleParts) (err error) {
	l := parts.claim
	switch {
	case parts.hasCount():
		return p.readCountedClaim(r, l)
	case isSatisfy(l):
		r.Form, r.Condition = satisfy, l.After(1).Text()
		r.Probe, err = p.namedRule(l.After(1))
		return err
	case isAgreeOn(l):
		r.Form = agree
		return p.readProbe(r, l.After(2), p.negatedProbes().Value)
	case isCondition(l):
		r.Form = each
		return p.readProbe(r, l, p.probes().Condition)
	case l.Is(0, "agree"):
		return words.ErrorAt(l.Col(1), "", `missing "on" after "agree"; example: all agree on member count`)
	}
	return words.ErrorAt(l.Col(0), "", "unexpected %q; example: alice,bob within 2s agree on member count", l.First())
}

// readCountedClaim parses the claim of a rule with a count, which can only be a CONDITION.
func (p *parser) readCountedClaim(r *Rule, l words.Line) error {
	switch {
	case isAgreeOn(l):
		return words.ErrorAt(l.Col(0), "",
			"\"agree\" takes peers, not a count; example: all !alice agree on …")
	case isSatisfy(l):
		return words.ErrorAt(l.Col(0), "", "\"satisfy\" takes peers, not a count; example: all !alice satisfy …")
	// N is a run-time variable and may be 0, so the condition must be valid both ways.
	case r.Form == exactly && !r.N.Known():
		return cmp.Or(p.readProbe(r, l, p.negatedProbes().Condition), p.readProbe(r, l, p.probes().Condition))
	case r.Form == atMost, r.Form == exactly && r.N.V == 0:
		return p.readProbe(r, l, p.negatedProbes().Condition)
	}
	return p.readProbe(r, l, p.probes().Condition)
}

// readProbe parses a CONDITION or a VALUE with read.
func (p *parser) readProbe(r *Rule, l words.Line, read func(words.Line) (expect.Probe, error)) (err error) {
	r.Condition = l.Text()
	r.Probe, err = readAndRecheck(p, l, read)
	return err
}

func (p *parser) probes() expect.ProbeReader {
	return expect.ProbeReader{Env: &p.Env, Check: p.checkCommand}
}

// negatedProbes returns the parser for a line that passes if its condition is never true, such as
// "at most 1 of …". A typo in the expected text would make such a line pass, so this parser rejects
// suspicious text instead of only mentioning it.
func (p *parser) negatedProbes() expect.ProbeReader {
	return expect.ProbeReader{Env: p.Negated(), Check: p.checkCommand}
}
