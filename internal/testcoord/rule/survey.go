package rule

import (
	"context"
	"slices"
	"sync"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
)

// Surveyor judges the rule after "keeping" for one step. It is safe for concurrent use.
type Surveyor struct {
	judge *Judge

	mu   sync.Mutex
	fits *fits // guarded by mu; nil before the first survey
}

// NewSurveyor returns a Surveyor that has asked nobody yet.
func (j *Judge) NewSurveyor() *Surveyor { return &Surveyor{judge: j} }

// Survey asks each peer once. The function that it returns judges a named rule by the answers of all but some
// peers. It returns why the rule does not hold, or "". Its errors are of the type *CheckError.
func (s *Surveyor) Survey(ctx context.Context, names []string, probes Probes) func(without []string) (string, error) {
	samples, c := s.judge.SampleAll(ctx, time.Second, names, probes), &checker{}
	if len(names) > 0 {
		c.probe = probes[names[0]]
		s.note(c.probe, samples)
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

func (s *Surveyor) note(probe expect.Probe, samples []expect.Sample) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.fits == nil {
		s.fits = &fits{unseen: slices.Clone(probe.Reads)}
	}
	s.fits.addRound(samples, true)
}

// Gaps returns what the surveys could not compare.
func (s *Surveyor) Gaps() []record.Gap {
	s.mu.Lock()
	defer s.mu.Unlock()
	var v record.Verdict
	if s.fits != nil {
		s.fits.amend(&v)
	}
	return v.Gaps
}
