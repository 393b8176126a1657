package suite

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/measure"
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
	case !r.Metric.V.Grows():
		return nil, words.Wrong(l.Col(0), "", "%s has no rate, because it can shrink; metrics that end in _total have one", r.Metric.V.Name)
	case !l.Is(1, "for"):
		return nil, words.Wrong(l.Col(1), "", "a duration is missing: %s", usage)
	}
	if r.Length, err = l.Duration(2); err != nil {
		return nil, err
	}
	everyone := words.Known(words.Peers{All: true})
	p.step.Peers = &everyone
	p.step.traits |= usesPeers
	if l = l.After(3); l.Is(0, "by") {
		l, err = p.selectPeers(l.After(1))
	}
	if err = cmp.Or(err, l.Ends(0)); err == nil {
		p.suite.Measures = append(p.suite.Measures, &expect.Measure{Name: r.Name, Unit: record.PerSecond, Step: true, Metric: r.Metric.V.Name})
	}
	return r, err
}

func (r *Rate) run(ctx context.Context, f *flow) error {
	samples := make([]record.Sample, len(f.names))
	err := f.each(func(at *flow, i int) (err error) {
		samples[i], err = r.runAt(ctx, at, f.names[i])
		return err
	})
	if err != nil {
		return err
	}
	m := measure.New(r.Name, record.PerSecond, samples)
	f.trace.Detail("%s", m)
	f.coord.addMeasure(m)
	return nil
}

func (r *Rate) runAt(ctx context.Context, f *flow, name string) (out record.Sample, err error) {
	a, err := words.BindAll(r, f.varsAt(name))
	if err != nil {
		return out, err
	}
	before, from, err := f.metric(ctx, name, a.Metric.V)
	if err == nil {
		err = sleep.For(ctx, a.Length.V)
	}
	if err != nil {
		return out, err
	}
	after, to, err := f.metric(ctx, name, a.Metric.V)
	if err == nil && after < before {
		err = fmt.Errorf("%s started again from 0 at %s during the measurement", a.Metric.V.Name, name)
	}
	return record.Sample{Peer: name, From: from, To: to, Value: record.Number((after - before) / (to - from).Seconds())}, err
}

// metric returns the value of a metric at a peer, and the time of the answer.
func (f *flow) metric(ctx context.Context, name string, m expect.Metric) (value float64, at time.Duration, err error) {
	limit := f.coord.opt.StepTimeout
	ctx, stop := context.WithTimeoutCause(ctx, limit, fmt.Errorf("%s has not answered within %s", name, limit))
	defer stop()
	done, err := f.coord.Ask(ctx, name, m.Question())
	if err != nil {
		return 0, 0, err
	}
	got := m.Read(done.GetError(), done.GetResultJson())
	if got.Err != "" {
		err = fmt.Errorf("cannot read the metrics of %s: %s", name, phrase.Clean(got.Err))
	}
	return got.Sum, f.coord.Now(), err
}
