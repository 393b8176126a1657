package suite

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// A "faults" block lists faults with fixed times, such as "lab kill bob at 2s for 50ms". Its lines
// use the parsers of the ordinary "lab" steps, but they become entries of one list, and not steps.

func init() {
	kinds["faults"] = &lineKind{
		step: true, background: true, traits: HasBody | ListsFaults | ChangesLab | OnlyWaits,
		args: 2, example: "faults for 30s", parse: (*parser).faults,
		matchesForm: func(_ *parser, l words.Line) bool {
			// The only option of this block that begins with "at" is "at most N down".
			return slices.Contains(faultsOptions.Keywords(), l.After(1).First()) && (!l.Is(1, "at") || l.Is(2, "most"))
		},
		table: "blocks", options: faultsOptions, rows: []docRow{
			{"faults OPTIONS", "injects lines such as `lab kill bob at 2s for 50ms` as [chaos](faults.md#chaos) does; fails if they exceed its [limits](faults.md#limits)"},
		},
	}
}

// Faults is a block "faults for D" or "faults between steps". It runs as one step.
type Faults struct {
	Span   Span
	Limits Limits
	List   []chaos.Fault

	// Peers[i] selects the peers of List[i]. It is resolved later, because "all" may include peers
	// that later lines declare.
	Peers []words.Peers
}

func (p *parser) faults(l words.Line) (any, error) {
	a := &Faults{}
	p.suite.hasFaultsBlock = true
	given, err := faultsOptions.Parse(l.After(1))
	if err == nil {
		a.Limits, err = p.limits(given)
	}
	return a, cmp.Or(err, p.span(given, "faults", &a.Span))
}

// timedFault parses a line of a "faults" block, and adds it to the block.
func (p *parser) timedFault(l words.Line) error {
	block, ok := p.blocks[len(p.blocks)-1].Action.(*Faults)
	if !ok { // the line that opens the block had an error
		block = &Faults{}
	}
	rest, given, err := p.cutTimes(l)
	var at, length words.Value[time.Duration]
	if err := cmp.Or(err, given.Duration(optAtTime, 0, &at), given.Duration(optFor, 0, &length)); err != nil {
		return err
	}
	span := block.Span
	hasFixedEnd := !span.Between && span.For.V > 0
	if hasFixedEnd && at.V >= span.For.V*time.Duration(p.rounds) && !p.anyBlockIs(Repeats) {
		return words.ErrorAt(given[optAtTime].Col(1), "", "this fault starts too late: the block ends after %s", span.For.V)
	}
	f, err := p.blockFault(rest, given)
	if err != nil {
		return err
	}
	if f.Kind == "" || given.Has(optFor) && length.V == 0 {
		return nil // a fault without effect, such as "loss 0%" or one "for 0s"
	}
	f.At, f.For = at.V, length.V
	peers := words.Peers{}
	if p.step.Peers != nil { // blockFault sets it for a line that selects peers
		peers = p.step.Peers.V
	}
	if peers.Any > 0 || peers.Others {
		return words.ErrorAt(l.Col(2), "", "\"any\" and \"others\" are not allowed in this block; name the peers")
	}
	block.List, block.Peers = append(block.List, f), append(block.Peers, peers)
	return nil
}

// cutTimes returns a line of the block without "lab", and without the options that only a block
// has. Some faults have no length.
func (p *parser) cutTimes(l words.Line) (rest words.Line, given words.GivenOptions, err error) {
	verb := l.After(1).First()
	optionsOf := map[string]words.Options{"kill": {optAsNew, optAndMove, optTo}, "stop": {optAsNew}, "move": {optAsNew, optTo}}
	rest, given, err = append(optionsOf[verb], optAtTime, optFor).Cut(l.After(1), p.isName)
	// Instant faults have no duration. Each has example arguments for the error.
	exampleArgs, instant := map[string]string{"router": "alice forget", "reset": "alice <-> bob"}[verb]
	what := verb
	if _, action := cutDiskAction(rest); verb == "disk" && isInstant(diskKind(action)) {
		what, exampleArgs, instant = strconv.Quote(action.First()), "alice "+action.First(), true
	}
	hasFixedStart := l.Is(0, "lab") && given.Has(optAtTime) && !l.HasVariables()
	switch {
	case err != nil:
	case instant && (!hasFixedStart || given.Has(optFor)):
		err = words.ErrorAt(l.Col(0), "",
			"in this block, a %s needs a fixed start time and no duration; example: lab %s %s at 2s", what, verb, exampleArgs)
	case !instant && (!hasFixedStart || !given.Has(optFor)):
		err = words.ErrorAt(l.Col(0), "", "expected a fault with a fixed start time and duration; example: lab kill alice at 2s for 50ms")
	case verb == "kill" && given.Has(optTo) && !given.Has(optAndMove):
		err = words.ErrorAt(given[optTo].Col(0), "and move to", "\"to\" is valid only after \"and move\"")
	}
	return rest, given, err
}

// blockFault parses a line of the block, without "lab" and without the options in given. The caller
// fills in the fault's times and peers.
func (p *parser) blockFault(l words.Line, given words.GivenOptions) (f chaos.Fault, err error) {
	if err := l.OneOf("a fault", kindNames(chaos.All)); err != nil {
		return f, err
	}
	f.Kind = chaos.Kind(l.First())
	if _, action := cutDiskAction(l); f.Kind == chaos.Disk {
		f.Kind = diskKind(action)
	}
	if err := p.needKind(l.Col(0), f.Kind); err != nil {
		return f, err
	}
	// "others" is valid only after a step that has named peers. A line of this block is not a step,
	// so it must not count.
	named := p.namesPeers
	defer func() { p.namesPeers = named }()
	to, err := p.parseMoveTarget(given)
	f.AsNew, f.Moves, f.To = given.Has(optAsNew), given.Has(optAndMove) || f.Kind == chaos.Move, to.V
	p.suite.Renews = p.suite.Renews || f.AsNew
	if f.Kind == chaos.Move {
		f.Kind = chaos.Stop // a move is a stop, and a restart at another address
	} else if f.Moves {
		err = cmp.Or(err, p.need(given[optAndMove].Col(1), CanMove, forStep))
	}
	if err != nil {
		return f, err
	}
	a, err := p.parseAs(labKinds[l.First()], l)
	step, ok := a.(*Fault)
	switch {
	case err != nil, f.Kind == chaos.Stop:
		return f, err
	// Apart from a stop, only the lines for the bootstrap service may yield no Fault.
	case !ok || f.Kind == chaos.Bootstrap && step.Fault.V.State == chaos.Intact:
		return f, words.ErrorAt(l.Col(1), "stop", "only \"stop\" is supported for the bootstrap service in this block")
	case step.Fault.V.Rule.ID != "":
		return f, words.ErrorAt(l.Col(0), "", `named faults ("as NAME") are not supported in this block`)
	}
	step.Fault.V.AsNew, step.Fault.V.Moves, step.Fault.V.To = f.AsNew, f.Moves, f.To
	return step.Fault.V, nil
}
