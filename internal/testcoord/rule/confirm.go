package rule

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/testcoord/expect"
)

// A suspicion must survive mostChecks, or leastChecks if they take longer than checkTime.
const (
	leastChecks = 24
	mostChecks  = 100
	checkTime   = 500 * time.Millisecond
)

const (
	// mostTries is how often one check asks a peer that misses its answer.
	mostTries = 5
	// missTime is how long a command must fail until its peer no longer takes part in a violation.
	missTime = time.Second
)

// confirm returns the samples that contradict the rule and have been unchanged since a time, or nil.
//
// A round alone proves nothing, because peers answer at different moments: a token may move between two
// answers, and back before the next round. So confirm asks again many times, each time a random half
// of the suspects, and drops each suspect that changes its answer. If the rule holds, some suspect
// is not in its state at any moment, and each check finds it with a chance of a half, however the token
// moves. In a simulation, the checks take almost no time, so they confirm short violations, too.
func (s *sampler) confirm(ctx context.Context, rule Bounds, since time.Duration) []expect.Sample {
	start, steady := s.now(), s.samples()
	against := rule.against(steady, since)
	if against == nil || rule.Each { // then one answer is proof
		return against
	}
	probes := maps.Clone(s.rule.Probes)
	for name, probe := range probes {
		probe.Question = cmp.Or(probe.Question, probe.Flush)
		probes[name] = probe
	}
	for n := 0; against != nil && s.checksAgain(n, start); n++ {
		for _, got := range s.recheck(ctx, s.half(against), probes) {
			if at := slices.Index(s.rule.Peers, got.Peer); !rule.same(steady[at], got) {
				steady[at] = expect.Sample{}
				s.note(got, s.now())
			}
		}
		against = rule.against(steady, since)
	}
	return against
}

// checksAgain reports whether n checks since a time are too few to confirm a suspicion.
func (s *sampler) checksAgain(n int, start time.Duration) bool {
	return n < mostChecks && (n < leastChecks || s.now()-start < checkTime)
}

// confirmTogether is confirm for a named rule. Its function may ignore a part of an answer, such as a clock, so a
// new answer alone clears nobody. Instead, the function must reject the answers again after each check. Every
// fourth check asks all peers, because some rules hold only for answers of the same moment.
func (s *sampler) confirmTogether(ctx context.Context, c *checker) (found finding) {
	start, view := s.now(), s.samples()
	for n := 0; n == 0 || found.wrong != "" && s.checksAgain(n, start); n++ {
		names := s.half(view)
		if n%4 == 3 {
			names = s.rule.Peers
		}
		for _, got := range s.recheck(ctx, names, s.rule.Probes) {
			view[slices.Index(s.rule.Peers, got.Peer)] = got
		}
		found = c.check(ctx, view)
	}
	for _, got := range view {
		s.note(got, s.now())
	}
	return found
}

// recheck returns new samples of some peers. It asks a peer again if it has only missed this answer.
// Otherwise, an occasional error or delay would end every confirmation.
func (s *sampler) recheck(ctx context.Context, names []string, probes Probes) (out []expect.Sample) {
	for try := 1; len(names) > 0; try++ {
		fresh := s.judge.sampleAll(ctx, s.patience(names), names, probes)
		names = nil
		for _, got := range fresh {
			if try < mostTries && s.missed(got) {
				names = append(names, got.Peer)
			} else {
				out = append(out, got)
			}
		}
	}
	return out
}

// missed reports whether a sample lacks the answer of a peer that may have one the next time: the peer is silent,
// or its command has only just begun to fail.
func (s *sampler) missed(got expect.Sample) bool {
	p := s.peers[got.Peer]
	justBegun := hasAnswered(p.known) || s.now()-p.known.Since < missTime
	return isSilent(got) || got.Presence == expect.Failed && p.counted && p.lastLife == got.Life && justBegun
}

// half chooses at least one of the peers at random.
func (s *sampler) half(of []expect.Sample) (names []string) {
	for len(names) == 0 {
		for _, one := range of {
			if s.chance.IntN(2) == 0 {
				names = append(names, one.Peer)
			}
		}
	}
	return names
}

// patience returns how long the answers of some peers may take.
func (s *sampler) patience(names []string) (limit time.Duration) {
	for _, name := range names {
		limit = max(limit, s.peers[name].patience())
	}
	return limit
}
