package study

import (
	"cmp"

	"peerlab.example/peerlab/internal/experiment/predict"
	"peerlab.example/peerlab/internal/membership"
	"peerlab.example/peerlab/internal/report"
)

// formulas maps the name of a measure to the formulas for its expected numbers. Package predict
// explains them. A formula returns 0 if there is no expected number.
var formulas = map[string][]struct {
	of, name string
	number   func(predict.Figures) float64
}{
	"message": {
		{report.LineMedian, "half of the peers know it, by gossip as a push epidemic (Demers et al. 1987)", func(f predict.Figures) float64 { return f.Half.Seconds() }},
		{report.LineMost, "all know it, by gossip as a push epidemic (Demers et al. 1987)", func(f predict.Figures) float64 { return f.All.Seconds() }},
	},
	"suspected": {
		{report.LineLeast, "the mean until the first probe of it has failed (SWIM, Das et al. 2002)", func(f predict.Figures) float64 { return f.Suspected.Seconds() }},
	},
	"lost": {
		{report.LineLeast, "until the first suspicion has run out, with confirmations (Lifeguard, Dadgar et al. 2017)", func(f predict.Figures) float64 { return f.Lost.Seconds() }},
		{report.LineMost, "and until all know it, by gossip", func(f predict.Figures) float64 { return f.LostByAll.Seconds() }},
	},
	"packets": {
		{report.LineMedian, "a ping and an ack in each probe interval (SWIM)", func(f predict.Figures) float64 { return f.Packets }},
	},
}

// theory predicts a measure for groups of these sizes.
func theory(measure string, tuning membership.Tuning, peers []int) []report.Theory {
	var out []report.Theory
	for _, f := range formulas[measure] {
		t := report.Theory{Of: f.of, Name: f.name}
		for _, n := range peers {
			figures, _ := predict.Of(predict.Group{Peers: n, Tuning: tuning}) // the tuning and the number of peers are valid
			t.Numbers = append(t.Numbers, cmp.Or(f.number(figures), -1))      // -1 means unknown
		}
		out = append(out, t)
	}
	return out
}
