package suite

import (
	"math"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/rule"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// Rule is a condition over several peers, such as "at most 1 of all answer role = leader". Its
// forms are "[at most|at least] N of WHO … CONDITION", "WHO … agree on VALUE" and "WHO … satisfy
// NAME". It follows the word expect, sometimes or invariant. An invariant can also be "WHO …
// CONDITION".
type Rule struct {
	Form ruleForm
	// N is the count, or 0 if the form has none.
	N words.Value[int]
	// Probe asks one peer for the CONDITION or the VALUE.
	Probe words.Value[expect.Probe]
	// Condition is the text of Probe.
	Condition string
	When      expect.When
	Limit     words.Value[time.Duration]
}

// ruleRows are the forms of RULE, for the manual and for completion.
var ruleRows = []docRow{
	{"[at most|least] N of WHO [within|always D] CONDITION", "counts peers"},
	{"WHO [within|always D] agree on VALUE", "compares them"},
	{"WHO [within|always D] satisfy NAME", "checks their answers [together](#rules-over-all-peers)"},
}

// ruleForm says what a rule asks of its peers.
type ruleForm string

const (
	exactly ruleForm = ""        // N of WHO CONDITION
	atMost  ruleForm = "most"    // at most N of WHO CONDITION
	atLeast ruleForm = "least"   // at least N of WHO CONDITION
	agree   ruleForm = "agree"   // WHO agree on VALUE
	satisfy ruleForm = "satisfy" // WHO satisfy NAME
	each    ruleForm = "each"    // WHO CONDITION
)

// CheckSize returns an error if the rule needs more peers than it is about.
func (r *Rule) CheckSize(col, peers int) error {
	switch {
	case r.Form == agree && peers < 2:
		return words.ErrorAt(col, "", "\"agree\" needs at least two peers, but this line selects %d", peers)
	case r.N.V > peers || peers == 0:
		return words.ErrorAt(col, "", "the rule's peer count is %d, but this line selects only %s", r.N.V, phrase.Counted(peers, "peer"))
	}
	return nil
}

// CheckLasting returns an error if a probe cannot be used in a rule that must stay true. Event
// counts only grow, so a count such as "x 2" or "x < 3" can change from true to false with the next
// event.
func CheckLasting(col int, probe expect.Probe) error {
	if probe.Basis == expect.Log && !probe.Event.Count.Lasts() {
		return words.ErrorAt(col, "", `unsupported event count in this rule, because counts only grow; use "x >= N" with N at least 1`)
	}
	return nil
}

// Bounds converts the form and count of the rule for package rule.
func (r *Rule) Bounds() rule.Bounds {
	switch r.Form {
	case atMost:
		return rule.Bounds{Most: r.N.V}
	case atLeast:
		return rule.Bounds{Least: r.N.V, Most: math.MaxInt}
	case agree:
		return rule.Bounds{Agree: true, Most: math.MaxInt}
	case satisfy:
		return rule.Bounds{Named: true, Most: math.MaxInt}
	case each:
		return rule.Bounds{Each: true}
	default:
		return rule.Bounds{Least: r.N.V, Most: r.N.V}
	}
}
