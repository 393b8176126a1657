package suite

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/lib/quantity"
	"peerlab.example/peerlab/internal/testcoord/words"
)

func option(form, meaning string) words.Option { return words.Option{Form: form, Meaning: meaning} }

// The options of faults.
var (
	optFor      = option("for D", "sets the duration")
	optBetween  = option("between steps", "injects faults only between the steps of the whole suite, in place of `for`")
	optAt       = option("at WHO", "targets only these peers")
	optAtOnce   = option("at once", "injects the first fault immediately")
	optEvery    = option("every D", "sets the mean time between faults")
	optLongest  = option("longest D", "limits the length of each fault")
	optWhen     = option("when PREDICATE", "targets peers where this holds")
	optMost     = option("at most N down", "caps how many peers are killed, frozen or cut off")
	optCorrupt  = option("at most N corrupt", "caps how many peers are ever corrupted; by default a minority")
	optRecovery = option("recovery D", "counts a peer as down for this long after recovery")
	optKeeping  = option("keeping NAME", "requires the remaining peers to satisfy this rule")
	optProcess  = option(chaos.Process, "kills only the process; unsynced writes survive")
	optTorn     = option(chaos.Torn, "keeps a random subset of the unsynced writes")
	optSilent   = option(chaos.Silent, "leaves the connections half open")
	optInto     = option("D into start|stop", "starts or stops the peer, and kills it after D")
	optWriting  = option(chaos.Writing, "with `into`, pauses the peer before it changes a file")
	optAsNew    = option("as new", "restarts peers without their files")
	optTo       = option("to PEER", "takes over PEER's old address")
	optUp       = option("up D", "sets a peer's mean uptime")
	optDown     = option("down D", "sets its mean downtime")
	optShape    = option("shape K", "sets their Weibull shape; real systems have 0.3 to 0.6")
	optStop     = option("stop", "lets peers leave gracefully, instead of killing them")
	optAtTime   = option("at D", "sets the start time within a block")
	optAndMove  = option("and move", "restarts a killed peer at another address")

	limitOptions  = words.Options{optMost, optRecovery, optKeeping}
	faultsOptions = words.Options{optFor, optBetween, optMost, optRecovery, optKeeping}
	chaosOptions  = slices.Concat(faultsOptions, words.Options{optCorrupt, optAtOnce, optAt, optEvery, optLongest, optWhen, optProcess})
	churnOptions  = words.Options{optUp, optDown, optFor, optShape, optAt, optStop, optAsNew}
	killOptions   = words.Options{optFor, optProcess, optTorn, optSilent, optInto, optWriting}
)

// lengthOf parses the "for D" of a fault. It returns nil if the line has none.
func lengthOf(given words.GivenOptions) (length *words.Value[time.Duration], err error) {
	if given.Has(optFor) {
		length = new(words.Value[time.Duration])
	}
	return length, given.Duration(optFor, 0, length) // does nothing without the option
}

// cutFor removes the option "for D" from a line. It returns the other words, and the duration or
// nil.
func (p *parser) cutFor(l words.Line) (words.Line, *words.Value[time.Duration], error) {
	l, given, errCut := words.Options{optFor}.Cut(l, p.declares)
	length, err := lengthOf(given)
	return l, length, cmp.Or(errCut, err)
}

// wordsBeforeDurations lists the words that are followed by a duration, by the first word of the
// line. The key "" is for commands.
var wordsBeforeDurations = map[string]string{
	"lab":    "for at every longest recovery up down sleep slow latency",
	"faults": "for recovery", "workload": "for", "measure": "for within after", "timeout": "timeout",
	"expect": "within never always", "sometimes": "within never always", "invariant": "within", "retry": "within",
	"cleanup": "within", "parallel": "within", "": "within",
}

// joinUnits makes one word of each duration such as 500 ms, and notes the durations without a unit.
// It leaves the commands and the texts of a line alone.
func (p *parser) joinUnits(l words.Line, keyword string) words.Line {
	before := strings.Fields(wordsBeforeDurations[keyword])
	// After an operator comes text to compare with. Only "lab" and "measure" have options there.
	stopsAtOperator := keyword != "lab" && keyword != "measure"
	for i := 1; i < len(l.Words); i++ {
		if stopsAtOperator && isComparing(l.Words[i]) {
			break
		}
		isTime := slices.Contains(before, l.Words[i-1].Raw)
		nextCommand, _ := p.Table.Find(l.Words[i+1:])
		// Do not take the next word for a unit if it is a command or a peer, such as one named "s".
		if (isTime && nextCommand == nil || keyword == "lab") && !p.declares(l.After(i+1).First()) {
			l = l.JoinUnit(i)
		}
		if isTime {
			p.noteBareNumber(l.After(i))
		}
		if spec, _ := p.Table.Find(l.Words[i:]); spec != nil && (keyword == "" || keyword == "retry") {
			break // the command begins here
		}
	}
	return l
}

// noteBareNumber warns if the first word is a number that stands for a duration.
func (p *parser) noteBareNumber(l words.Line) {
	if q, ok := quantity.Parse(l.First()); ok && q.Kind == quantity.Number && q.Value != 0 {
		p.note(l, "%s has no unit, so it means seconds; write %[1]ss or %[1]sms", l.First())
	}
}
