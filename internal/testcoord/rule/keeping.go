package rule

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
)

// KeepingChecker judges the rule after "keeping" for one step. It is safe for concurrent use.
type KeepingChecker struct {
	evaluator *Evaluator

	mu            sync.Mutex
	comparability *comparabilityLog // guarded by mu; nil before the first survey
	// lacking has the probes of the peers that gave no real value when they were last asked.
	lacking Probes // guarded by mu
	// best has the first real value of each peer, or else its latest sample.
	best map[string]expect.Sample // guarded by mu
}

// NewKeepingChecker returns a Surveyor that has asked nobody yet.
func (j *Evaluator) NewKeepingChecker() *KeepingChecker {
	return &KeepingChecker{evaluator: j, lacking: Probes{}, best: map[string]expect.Sample{}}
}

// Survey asks each peer once. The function that it returns judges a named rule by the answers of all but some
// peers. It returns why the rule does not hold, or "". Its errors are of the type *CheckError.
func (s *KeepingChecker) Survey(ctx context.Context, names []string, probes Probes) func(without []string) (string, error) {
	samples, c := s.evaluator.SampleAll(ctx, time.Second, names, probes), &namedRuleChecker{}
	if len(names) > 0 {
		c.probe = probes[names[0]]
		s.note(probes, samples)
	}
	return func(without []string) (string, error) {
		leftOut := phrase.In(without)
		rest := filter(samples, func(got expect.Sample) bool { return !leftOut(got.Peer) })
		found, silent := c.check(ctx, rest), filter(rest, isSilent)
		switch {
		case found.right || found.wrong != "":
			return found.wrong, nil
		case len(silent) > 0:
			return silent[0].Peer + " did not answer within 1s", c.err
		case !slices.ContainsFunc(rest, hasAnswered):
			return "no peers remain", c.err
		}
		return expect.ErrNoResult.Error(), c.err
	}
}

func (s *KeepingChecker) note(probes Probes, samples []expect.Sample) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.comparability == nil {
		s.comparability = &comparabilityLog{unseen: slices.Clone(probes[samples[0].Peer].Reads)}
	}
	s.comparability.addRound(samples, true)
	for _, got := range samples {
		if got.IsReal() {
			delete(s.lacking, got.Peer)
		} else if got.Presence != expect.Absent {
			s.lacking[got.Peer] = probes[got.Peer]
		}
		if old, known := s.best[got.Peer]; !known || !old.IsReal() {
			s.best[got.Peer] = got
		}
	}
}

// Warnings returns what the surveys could not compare, and the peers that still owe a value. Call it after the
// last survey.
func (s *KeepingChecker) Warnings(ctx context.Context) []record.Warning {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.comparability == nil {
		return nil
	}
	var compared record.Verdict
	s.comparability.addWarnings(&compared)
	v := record.Verdict{Result: record.CheckPassed, Warnings: compared.Warnings}
	expect.NoteValueless(&v, s.missingValues(ctx))
	return v.Warnings
}

// missingValues returns the peers that owe a value. A strict suite asks the lacking peers again, and waits, because a
// fault may have been the reason. Other suites could notice that, so they name the peers that never gave one.
func (s *KeepingChecker) missingValues(ctx context.Context) []expect.Sample {
	j, names := s.evaluator, slices.Sorted(maps.Keys(s.lacking))
	owingAmong := func(samples []expect.Sample) []expect.Sample {
		lacking := filter(samples, func(got expect.Sample) bool { return !got.IsReal() && got.Presence != expect.Absent })
		return j.UnexcusedMissing(lacking, j.peers.Present())
	}
	owing := owingAmong(phrase.Each(names, func(name string) expect.Sample { return s.best[name] }))
	for end := j.peers.Now() + questionTimeout; j.Strict; names = peersOf(owing) {
		samples := j.SampleAll(ctx, time.Second, names, s.lacking)
		if ctx.Err() != nil { // the timeout of the suite is no excuse
			break
		}
		if owing = owingAmong(samples); len(owing) == 0 || j.peers.Now() >= end || sleep.For(ctx, samplePause) != nil {
			break
		}
	}
	return owing
}
