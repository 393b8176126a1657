package suite

import (
	"cmp"
	"context"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/testcoord/chaos"
	"peerlab.example/peerlab/internal/testcoord/fault"
	"peerlab.example/peerlab/internal/testcoord/words"
)

func init() {
	kinds["faults"] = &kind{
		step: true, background: true, traits: hasBody | listsFaults | changesLab | lingers,
		args: 2, example: "faults for 30s", parse: (*parser).faults,
		claims: func(p *parser, l words.Line) bool {
			return l.Is(1, "for") || l.Is(1, "between") || p.isLimit(l.After(1))
		},
		table: "blocks", rows: []row{
			{"faults for D", "has lines such as `lab kill bob at 2s for 50ms`, and causes them as [chaos](faults.md#chaos) does"},
			{"faults [at most N down] [recovery D] [keeping NAME] for D", "fails if a fault would break these [limits](faults.md#limits)"},
		},
	}
}

// Faults is a block "faults for D" or "faults between steps". It runs as one step.
type Faults struct {
	Span   Span
	Limits Limits
	List   []chaos.Fault

	peers []words.Peers // for each fault; only the whole suite tells who "all" are
}

func (p *parser) faults(l words.Line) (any, error) {
	a := &Faults{}
	p.suite.hasFaultsBlock = true
	l, err := p.between(&a.Span, l)
	for l = l.After(1); len(l.Words) > 0 && err == nil; {
		switch {
		case p.isLimit(l):
			l, err = p.limit(&a.Limits, l)
		case l.Is(0, "for"):
			err, l = a.Span.read(l), l.After(2)
		case l.Is(0, "at"):
			err = words.Wrong(l.Col(0), "", `the lines of this block name their peers and times; here, only "at most N down" works`)
		case a.Span.Spelled == "":
			err = errEndless(l)
		default:
			err = l.Ends(0)
		}
	}
	if err == nil && a.Span.Spelled == "" {
		err = errEndless(l)
	}
	return a, cmp.Or(err, a.Limits.complete(l.Col(0)))
}

func errEndless(l words.Line) error {
	return words.Wrong(l.Col(0), "", "faults must end: faults for 30s")
}

// timedFault parses a line of a block "faults", and adds it to the block.
func (p *parser) timedFault(l words.Line) error {
	block, ok := p.blocks[len(p.blocks)-1].Action.(*Faults)
	if !ok { // its first line is wrong
		block = &Faults{}
	}
	n, at, length, err := faultTimes(l)
	if err != nil {
		return err
	}
	span := block.Span
	if !span.Between && span.For.V > 0 && at.V >= span.For.V*time.Duration(p.rounds) && !p.around(repeats) {
		return words.Wrong(l.Col(n+1), "", "the block is over after %s", span.For.V)
	}
	f, err := p.blockFault(l.Part(1, n))
	if err != nil {
		return err
	}
	f.At, f.For = at.V, length.V
	peers := words.Peers{}
	if p.step.Peers != nil {
		peers = p.step.Peers.V
	}
	if peers.Any > 0 || peers.Others {
		return words.Wrong(l.Col(2), "", "a line of this block names its peers")
	}
	block.List, block.peers = append(block.List, f), append(block.peers, peers)
	return nil
}

// faultTimes parses "at D for D" at the end of a line, and returns the number of words before it. A reset,
// and what happens to a router, have no length.
func faultTimes(l words.Line) (n int, at, length words.Value[time.Duration], err error) {
	switch n = len(l.Words) - 4; {
	case l.Is(0, "lab") && (l.Is(1, "router") || l.Is(1, "reset")):
		example := map[string]string{"router": "alice forget", "reset": "alice <-> bob"}
		if n += 2; n < 2 || !l.Is(n, "at") || l.HasVariables() {
			kind := l.Words[1].Text
			err = words.Wrong(l.Col(0), "", "in this block, a %s has one fixed time: lab %[1]s %s at 2s", kind, example[kind])
		}
	case n < 2 || !l.Is(0, "lab") || !l.Is(n, "at") || !l.Is(n+2, "for") || l.HasVariables():
		err = words.Wrong(l.Col(0), "", "a line of this block is a fault with two fixed times: lab kill alice at 2s for 50ms")
	default:
		length, err = l.Duration(n + 3)
	}
	if err == nil && !slices.Contains([]string{"0", "0s", "0ms"}, l.Words[n+1].Text) { // Duration refuses these
		at, err = l.Duration(n + 1)
	}
	return n, at, length, err
}

// blockFault parses a fault without "lab" and its times, and without its peers.
func (p *parser) blockFault(l words.Line) (f chaos.Fault, err error) {
	if err := l.OneOf("a fault", kindNames(chaos.All)); err != nil {
		return f, err
	}
	f.Kind = chaos.Kind(l.First())
	if err := p.needKind(l.Col(0), f.Kind); err != nil {
		return f, err
	}
	named := p.named
	defer func() { p.named = named }() // "others" does not depend on this line
	ends := f.Kind == chaos.Kill || f.Kind == chaos.Stop || f.Kind == chaos.Move
	if n := len(l.Words); ends && n > 2 && l.Is(n-2, "as") && l.Is(n-1, "new") {
		l, f.AsNew, p.suite.Renews = l.Part(0, n-2), true, true
	}
	if l, err = p.cutMove(&f, l); err != nil {
		return f, err
	}
	a, err := p.parseAs(labKinds[l.First()], l)
	step, ok := a.(*Fault)
	switch {
	case err != nil, f.Kind == chaos.Stop:
		return f, err
	case !ok || f.Kind == chaos.Bootstrap && step.Fault.V.State == chaos.Intact:
		return f, words.Wrong(l.Col(1), "stop", "this block can only stop the service")
	case step.For.V > 0 || step.Fault.V.Rule.For > 0 || step.Fault.V.Rule.ID != "":
		return f, words.Wrong(l.Col(0), "", `in this block, a fault has one "for" and no "as"`)
	}
	step.Fault.V.AsNew, step.Fault.V.Moves, step.Fault.V.To = f.AsNew, f.Moves, f.To
	return step.Fault.V, nil
}

func (a *Faults) run(ctx context.Context, f *flow) error {
	list, present := slices.Clone(a.List), f.coord.Present()
	for i := range list {
		if k := list[i].Kind; !k.OfNetwork() && k != chaos.Bootstrap {
			list[i].Peers = a.peers[i].Of(present)
		}
		if list[i].Kind == chaos.Router {
			list[i].Peers = f.coord.suite.routed(list[i].Peers)
		}
	}
	return f.play(ctx, a.Span, a.Limits, fault.List(list))
}
