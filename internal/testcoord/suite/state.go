package suite

import (
	"context"
	"slices"
	"sync"
	"time"

	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// state is a condition that can be sampled: on a metric, on members or on the answer of a command.
type state struct{ probe words.Value[expect.Probe] }

func (p *parser) probes() expect.ProbeReader { return expect.ProbeReader{Env: &p.Env, Check: p.check} }

// state parses a state from all words of l.
func (p *parser) state(l words.Line) (state, error) {
	probe, err := words.Check(l, p.probes().Condition)
	if err == nil && probe.V.Basis != expect.State {
		err = words.Wrong(l.Col(0), "",
			"this is not the state of a peer; use a metric, members or a command: answer role = leader")
	}
	return state{probe}, err
}

// whereTrue asks each peer once, and returns those at which a state is true. It leaves out peers that
// need more than a second to answer.
func (c *Coordinator) whereTrue(ctx context.Context, names []string, s state) []string {
	probes, err := c.bindProbes(s.probe, names, c.variable)
	if err != nil {
		return nil // a variable has no value yet
	}
	return expect.TrueAt(c.sampleAll(ctx, time.Second, names, probes))
}

// peerProbes has the probe of each peer. They differ if they use $SELF or $I.
type peerProbes map[string]expect.Probe

func (c *Coordinator) bindProbes(probe words.Value[expect.Probe], names []string, vars words.Vars) (peerProbes, error) {
	out := peerProbes{}
	for _, name := range names {
		one, err := probe.Bind(words.AtPeer(name, slices.Index(c.Names(), name)+1, vars))
		if err != nil {
			return nil, err
		}
		out[name] = one
	}
	return out, nil
}

// sampleAll asks peers at the same time.
func (c *Coordinator) sampleAll(
	ctx context.Context, limit time.Duration, names []string, probes peerProbes,
) []expect.Sample {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	out := make([]expect.Sample, len(names))
	var asking sync.WaitGroup
	for i, name := range names {
		asking.Go(func() { out[i] = c.Sample(ctx, name, probes[name], "") })
	}
	asking.Wait()
	return out
}
