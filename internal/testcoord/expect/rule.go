package expect

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/testcoord/record"
)

// Rule is a statement about several peers together. Either they must agree on a value, or a condition
// must be true at Least to Most of them.
type Rule struct {
	Agree       bool
	Least, Most int
}

// Same reports whether a peer is in the same state in two samples. A peer that is dead or frozen is
// the same as one at which the condition is false.
func (r Rule) Same(a, b Sample) bool {
	switch {
	case a.Presence == Silent || b.Presence == Silent:
		return false
	case !r.Agree && !a.True && !b.True:
		return true
	}
	return a.Presence == b.Presence && a.Life == b.Life && a.True == b.True && a.Value == b.Value
}

func filter(samples []Sample, keep func(Sample) bool) []Sample {
	return slices.DeleteFunc(slices.Clone(samples), func(s Sample) bool { return !keep(s) })
}

func isTrue(s Sample) bool { return s.True }

// hasValue leaves out empty answers, with which programs say that they have not decided yet.
func hasValue(s Sample) bool { return s.Presence == Answered && s.Value != "" && s.Value != "null" }

func differ(samples []Sample) bool {
	return slices.ContainsFunc(samples, func(s Sample) bool { return s.Value != samples[0].Value })
}

// TrueAt returns the peers at which the condition is true.
func TrueAt(samples []Sample) []string {
	return command.Each(filter(samples, isTrue), func(s Sample) string { return s.Peer })
}

// Met reports whether the samples fulfil the rule, whatever the silent peers would say. result is the
// common value, or the peers at which the condition is true.
func (r Rule) Met(samples []Sample) (result []string, met bool) {
	if r.Agree {
		present := filter(samples, func(s Sample) bool { return s.Presence != Absent })
		unknown := slices.ContainsFunc(present, func(s Sample) bool { return s.Presence != Answered })
		if len(present) < 2 || unknown || differ(present) {
			return nil, false
		}
		return []string{present[0].Value}, true
	}
	at, silent := TrueAt(samples), filter(samples, func(s Sample) bool { return s.Presence == Silent })
	return at, len(at) >= r.Least && len(at)+len(silent) <= r.Most && r.Answered(samples)
}

// Answered reports whether enough peers have answered to judge the rule.
func (r Rule) Answered(samples []Sample) bool {
	n := len(filter(samples, func(s Sample) bool { return s.Presence == Answered }))
	return n > 1 || n == 1 && !r.Agree
}

// Applies reports whether the samples put an invariant to the test: two peers have a value, or the
// condition is true at enough peers.
func (r Rule) Applies(samples []Sample) bool {
	switch {
	case r.Agree:
		return len(filter(samples, hasValue)) > 1
	case r.Most == 0:
		return r.Answered(samples)
	}
	return len(TrueAt(samples)) >= max(1, r.Least)
}

// Against returns the samples that together contradict the rule, or nil. It only uses peers that have
// been in their state since the given time.
func (r Rule) Against(samples []Sample, since time.Duration) []Sample {
	steady := filter(samples, func(s Sample) bool { return s.Presence != Silent && s.Since <= since })
	if r.Agree {
		if valued := filter(steady, hasValue); differ(valued) {
			return valued
		}
		return nil
	}
	if yes := filter(steady, isTrue); len(yes) > r.Most {
		return yes
	}
	if no := filter(steady, func(s Sample) bool { return !s.True }); len(samples)-len(no) < r.Least {
		return no
	}
	return nil
}

// Describe says how the result of Against contradicts the rule at a moment.
func (r Rule) Describe(against []Sample, when time.Duration) string {
	each := func(s Sample) string { return fmt.Sprintf("%s (since %s)", s.Peer, exactly(s.Since)) }
	what := "it was true at "
	switch {
	case r.Agree:
		what, against = "", slices.Clone(against)
		other := slices.IndexFunc(against, func(s Sample) bool { return s.Value != against[0].Value })
		against[1], against[other] = against[other], against[1] // so that a shortened list has both
		each = func(s Sample) string {
			return fmt.Sprintf("%s had %s (since %s)", s.Peer, strconv.Quote(record.Shorten(s.Value)), exactly(s.Since))
		}
	case !against[0].True:
		what = "it was true at too few peers: not at "
	}
	return fmt.Sprintf("at %s %s%s", exactly(when), what, shortList(command.Each(against, each)))
}

// Seen describes what each peer has.
func Seen(samples []Sample) []string {
	width := 0
	for _, s := range samples {
		width = max(width, len(s.Peer))
	}
	return record.FirstLines(command.Each(samples, func(s Sample) string {
		line := fmt.Sprintf("seen    %-*s  %s", width, s.Peer, command.Clean(s.Seen))
		if s.Presence == Answered {
			line += ", since " + exactly(s.Since)
		}
		return line
	}), peersShown)
}

// exactly formats a time of the run for states and faults that may last only milliseconds.
func exactly(t time.Duration) string { return fmt.Sprintf("%.3f s", t.Seconds()) }

func shortList(texts []string) string {
	if len(texts) > peersShown {
		return record.JoinFirst(texts, peersShown, ", ")
	}
	return command.List(texts)
}
