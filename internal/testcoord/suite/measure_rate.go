package suite

import (
	"cmp"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// Rate is "measure NAME rate METRIC for D [by WHO]". It measures how fast a number grows at each
// peer.
type Rate struct {
	Name   string
	Metric words.Value[expect.Metric]
	Length words.Value[time.Duration]
}

func (p *parser) rate(l words.Line) (any, error) {
	const usage = "measure traffic rate gossip_bytes_sent_total for 10s"
	r := &Rate{Name: l.Words[1].Text}
	l = l.After(3)
	var err error
	r.Metric, err = words.Check(l.Part(0, min(1, len(l.Words))), func(l words.Line) (expect.Metric, error) { return p.Metric(l, usage) })
	switch {
	case err != nil:
		return nil, err
	// On a server's Prometheus page, any name may be a counter.
	case !r.Metric.V.Grows() && !r.Metric.V.OfPage:
		return nil, words.ErrorAt(l.Col(0), "", "%s is not a counter, so it has no rate; use a metric that ends in _total", r.Metric.V.Name)
	}
	given, err := words.Options{optFor, expect.OptBy}.Parse(l.After(1))
	if !given.Has(optFor) {
		return nil, cmp.Or(err, words.ErrorAt(l.Col(1), "", "missing duration; example: %s", usage))
	}
	p.step.Peers = new(words.Known(words.Peers{All: true}))
	if given.Has(expect.OptBy) {
		_, err = p.selectPeers(given[expect.OptBy].After(1))
	}
	if err := cmp.Or(err, given.Duration(optFor, 1, &r.Length)); err != nil {
		return nil, err
	}
	// Remember the step, so that "expect measure NAME again" can repeat it.
	p.repeatable[r.Name] = p.step
	m := &expect.Measure{Kind: expect.StepMeasure, Name: r.Name, Unit: record.PerSecond, Metric: r.Metric.V.Name}
	return r, p.addMeasures(l, m)
}

// ChangesLab reports whether the suite has a line that may end or freeze a peer.
func (s *Suite) ChangesLab() bool {
	found := s.Between != nil
	eachStep(slices.Concat(s.Steps, s.Cleanup), 1, func(step *Step, _ int) {
		_, sleeps := step.Action.(*Sleep)
		found = found || step.Is(ChangesLab) && !sleeps
	})
	return found
}
