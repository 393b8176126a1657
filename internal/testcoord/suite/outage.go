package suite

import (
	"cmp"
	"slices"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/testcoord/words"
)

const outageExample = "lab outage alice bob | * for 1h"

func init() {
	labKinds["outage"] = &lineKind{
		background: true, traits: OnlyWaits, args: 1, example: outageExample, parse: (*parser).outage, table: "faults",
		rows: []docRow{{"lab outage LINKS for D", "partitions the peers, [restarts them meanwhile](faults.md#outages), and waits until it heals"}},
	}
}

// Outage is the step "lab outage LINKS for D": a partition during which peers are also restarted.
type Outage struct {
	// Split is the partition, with its length.
	Split words.Value[network.Fault]
}

func (p *parser) outage(l words.Line) (any, error) {
	if err := p.needKind(l.Col(0), chaos.Outage); err != nil {
		return nil, err
	}
	p.suite.CutsPower = true
	split, err := words.Read(l, func(l words.Line) (network.Fault, error) {
		// An outage has the syntax of a partition, so parse it as one.
		l.Words = slices.Clone(l.Words)
		l.Words[0].Text, l.Words[0].Raw = string(network.Partition), string(network.Partition)
		rule, err := p.rule(l)
		if err == nil && (rule.For == 0 || len(rule.Groups) == 0 || rule.ID != "") {
			err = words.ErrorAt(l.Col(1), "", `an outage needs partition sides and a duration, and takes no "as"; example: %s`, outageExample)
		}
		return rule, err
	})
	return &Outage{split}, cmp.Or(err, p.needSelect(l))
}
