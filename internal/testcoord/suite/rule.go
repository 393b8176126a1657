package suite

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strconv"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/rule"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// Rule is "[at most|at least] N of WHO … CONDITION", "WHO … agree on VALUE" or "WHO … satisfy NAME". It follows
// the word expect, sometimes or invariant. An invariant can also be "WHO … CONDITION".
type Rule struct {
	Form  ruleForm
	N     words.Value[int]
	Probe words.Value[expect.Probe]
	// Condition is the text of Probe.
	Condition string
	When      expect.When
	Limit     words.Value[time.Duration]
}

// ruleRows are the forms of RULE, for the manual and for completion.
var ruleRows = []row{
	{`[at most\|least] N of WHO [within\|always D] CONDITION`, "counts peers"},
	{`WHO [within\|always D] agree on VALUE`, "compares them"},
	{`WHO [within\|always D] satisfy NAME`, "judges their answers [together](#rules-over-all-peers)"},
}

// ruleForm says what a rule asks of its peers.
type ruleForm string

const (
	exactly ruleForm = ""
	atMost  ruleForm = "most"
	atLeast ruleForm = "least"
	agree   ruleForm = "agree"
	satisfy ruleForm = "satisfy"
	each    ruleForm = "each"
)

// cutCount splits a line before the N of "[at most|at least|exactly] N of". No line that begins with
// a peer looks like this, whatever the name of the peer is.
func cutCount(l words.Line) (form ruleForm, rest words.Line, found bool) {
	_, notNumber := strconv.Atoi(l.First())
	switch {
	case l.Is(0, "at") && (l.Is(1, "most") || l.Is(1, "least")):
		return ruleForm(l.Words[1].Text), l.After(2), true
	case l.Is(0, "exactly") && l.Is(2, "of"):
		return exactly, l.After(1), true
	}
	return exactly, l, l.Is(1, "of") || notNumber == nil && !l.Is(1, "~") && !isOperator(l.After(1))
}

func isOperator(l words.Line) bool { return slices.Contains(words.Operators, l.First()) }

// isRule reports whether the words after a keyword are meant as a rule.
func isRule(l words.Line) bool {
	_, _, counts := cutCount(l)
	rest := afterWhen(l)
	return counts || rest.Is(0, "agree") || isSatisfy(rest) || l.Is(0, "agree") && l.Is(1, "on") || miscount(l) != nil
}

// afterWhen returns what follows "WHO [within|always|never D]".
func afterWhen(l words.Line) words.Line {
	_, rest := words.Who(l)
	if isWhen(rest) {
		return rest.After(2)
	}
	return rest
}

func isSatisfy(l words.Line) bool { return l.Is(0, "satisfy") || l.Is(0, "satisfies") }

// isCondition reports whether l begins with a predicate, or with the word answer.
func isCondition(l words.Line) bool {
	return l.Is(0, "answer") || slices.Contains(expect.Names(), l.First())
}

// miscount returns an error if a line has "N of" after one or two words that are not those of a count.
func miscount(l words.Line) error {
	_, _, counts := cutCount(l)
	for i := 1; i <= 2 && !counts; i++ {
		_, notNumber := strconv.Atoi(l.After(i).First())
		if notNumber == nil && l.Is(i+1, "of") && !isOperator(l.After(i-1)) && !l.Is(i-1, "~") {
			got := l.Part(0, i).Text()
			return words.Wrong(l.Col(0), phrase.Nearest(got, []string{"at most", "at least", "exactly"}),
				"%q does not begin a count; write: at most 1 of all, at least 1 of all, or 1 of all", got)
		}
	}
	return nil
}

// whoReader parses the WHO at the start of a line, and returns the rest.
type whoReader func(words.Line) (rest words.Line, err error)

// readRule parses a rule. limit is the usual time for within.
func (p *parser) readRule(l words.Line, limit time.Duration, selectPeers whoReader) (r Rule, err error) {
	if err := miscount(l); err != nil {
		return r, err
	}
	form, l, counts := cutCount(l)
	r = Rule{Form: form, When: expect.Within, Limit: words.Known(limit)}
	switch {
	case counts:
		if r.N, err = readShare(form, l); err != nil {
			return r, err
		}
		l = l.After(2)
	case l.Is(0, "agree") && l.Is(1, "on"):
		return r, words.Wrong(l.Col(0), "all "+l.Text(), "name the peers that must agree first")
	}
	if p.lacksPeer(l) {
		return r, words.Wrong(l.Col(0), "all "+l.Text(), "name the peers first")
	}
	if l, err = selectPeers(l); err != nil {
		return r, err
	}
	if isWhen(l) {
		if r.When = whenOf(l); r.When == expect.Never {
			return r, words.Wrong(l.Col(0), "", "say what must always hold instead: at most 1 of all always 30s …")
		}
		if r.Limit, err = l.Duration(1); err != nil {
			return r, err
		}
		l = l.After(2)
	}
	err = p.readProbe(&r, l, counts)
	return r, err
}

// readProbe parses what follows the peers and the time of a rule.
func (p *parser) readProbe(r *Rule, l words.Line, counts bool) (err error) {
	probes := p.probes()
	if r.Form == atMost || r.Form == exactly && r.N.V == 0 {
		probes.Env = probes.Negated()
	}
	read := probes.Condition
	switch {
	case counts && l.Is(0, "agree") && l.Is(1, "on"):
		return words.Wrong(l.Col(0), "",
			"agreement takes no count; name the peers that must agree: all !alice agree on …")
	case counts && isSatisfy(l):
		return words.Wrong(l.Col(0), "", "a named rule takes no count; name its peers: all !alice satisfy …")
	case isSatisfy(l):
		r.Form, r.Condition = satisfy, l.After(1).Text()
		r.Probe, err = p.namedRule(l.After(1))
		return err
	case !counts && isCondition(l):
		r.Form = each
	case !counts && !l.Is(0, "agree"):
		return words.Wrong(l.Col(0), "", "unexpected %q; write: alice,bob within 2s agree on member count", l.First())
	case !counts && !l.Is(1, "on"):
		return words.Wrong(l.Col(1), "", `"on" is missing: all agree on member count`)
	case !counts:
		r.Form, read, l = agree, probes.Value, l.After(2)
	}
	r.Condition = l.Text()
	r.Probe, err = words.Check(l, read)
	if err == nil && !p.Names.Closed { // a later line may add the peers that the predicate mentions
		p.atEnd(l, func() error { _, err := read(l); return err })
	}
	return err
}

// readShare parses "N of".
func readShare(form ruleForm, l words.Line) (words.Value[int], error) {
	n, err := l.Int(0)
	switch {
	case err != nil:
	case l.Part(0, 1).UsesPeer():
		err = words.Wrong(l.Col(0), "", "$SELF and $I do not work in a count, which is the same for all peers")
	case !l.Is(1, "of"):
		err = words.Wrong(l.Col(1), "", `"of" and the peers are missing: at most 1 of all`)
	case form == atLeast && n.Known() && n.V == 0:
		err = words.Wrong(l.Col(0), "", `"at least 0" is always true`)
	}
	return n, err
}

// checkSize returns an error if the rule needs more peers than it is about.
func (r *Rule) checkSize(col, peers int) error {
	switch {
	case r.Form == agree && peers < 2:
		return words.Wrong(col, "", "agreement needs two peers or more, and this line is about %d", peers)
	case r.N.V > peers || peers == 0:
		return words.Wrong(col, "", "this line counts to %d, but is about only %s", r.N.V, phrase.Counted(peers, "peer"))
	}
	return nil
}

// checkLasting returns an error if a rule cannot judge a probe over a stretch of time.
func checkLasting(col int, probe expect.Probe) error {
	if probe.Basis == expect.Log && !probe.Event.Count.Lasts() {
		return words.Wrong(col, "", `the number of events only grows, so this rule needs "x >= N" with N from 1`)
	}
	return nil
}

// bind returns the rule for some peers, with the values of its variables. lasts is set if it must stay true.
func (r *Rule) bind(c *Coordinator, line int, names []string, vars words.Vars, lasts bool) (*rule.Rule, error) {
	out := &rule.Rule{
		Bounds: rule.Bounds{Least: r.N.V, Most: r.N.V, Agree: r.Form == agree, Named: r.Form == satisfy, Each: r.Form == each},
		Peers:  names, Limit: r.Limit.V, Line: line, Condition: r.Condition,
	}
	switch r.Form {
	case atMost:
		out.Least = 0
	case atLeast, agree, satisfy:
		out.Most = math.MaxInt
	case each:
		out.Condition = "not " + r.Condition
	case exactly:
	}
	var err error
	out.Probes, err = c.bindProbes(r.Probe, names, vars)
	for name, probe := range out.Probes {
		if r.Form == each {
			out.Probes[name] = probe.Not()
		}
		if lasts { // the parser cannot check a probe with variables
			err = cmp.Or(err, checkLasting(0, probe))
		}
	}
	return out, cmp.Or(err, r.checkSize(0, len(names)))
}

// hold judges a rule that must stay true.
func (c *Coordinator) hold(ctx context.Context, r *rule.Rule) record.Verdict {
	v := c.judge.Hold(ctx, r)
	if len(v.Violations) > 0 { // in virtual time, a rule can break at 0, which in a verdict means no time
		v.At = max(v.At, time.Nanosecond)
	}
	return v
}

// bindProbes returns the probe of each peer.
func (c *Coordinator) bindProbes(probe words.Value[expect.Probe], names []string, vars words.Vars) (rule.Probes, error) {
	out := rule.Probes{}
	for _, name := range names {
		one, err := probe.Bind(words.AtPeer(name, slices.Index(c.Names(), name)+1, vars))
		if err != nil {
			return nil, err
		}
		out[name] = one
	}
	return out, nil
}

func (p *parser) probes() expect.ProbeReader { return expect.ProbeReader{Env: &p.Env, Check: p.check} }
