package measure

import (
	"math"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// Estimate is the mean of a figure over several runs.
type Estimate struct {
	// Mean is record.Never, an infinite delay, if the figure has that value in any run. The field
	// Never counts those runs.
	Mean  record.Number `json:"mean"`
	Never int           `json:"never,omitempty"`
	// Margin is the distance from Mean to each end of its 95 % confidence interval. It is Never if there is
	// no interval, because there is only one run or because Mean is Never.
	Margin record.Number `json:"margin"`
	// Low and High are the figures of the lowest and the highest run.
	Low  record.Number `json:"low"`
	High record.Number `json:"high"`
}

// OverRuns returns the mean of figures, which has one figure from each run, and at least one. It
// does not pool the samples of the runs: those within a run depend on each other, so the confidence
// interval would be too narrow.
func OverRuns(figures []record.Number) Estimate {
	s := summarize(phrase.Each(figures, func(n record.Number) record.Sample { return record.Sample{Value: n} }))
	e := Estimate{Mean: s.Mean, Never: s.Missed, Margin: record.Never, Low: s.Min, High: s.Max}
	if s.Count == 1 || s.Missed > 0 {
		return e
	}
	if s.Min == s.Max { // the sum may have been rounded
		e.Mean = s.Min
	}
	squares, n := 0.0, float64(s.Count)
	for _, figure := range figures {
		squares += float64((figure - e.Mean) * (figure - e.Mean))
	}
	e.Margin = record.Number(studentT975(s.Count-1) * math.Sqrt(squares/(n-1)/n))
	return e
}

// studentT975 returns the 97.5th percentile of Student's t distribution with some degrees of freedom.
func studentT975(degrees int) float64 {
	first := []float64{12.706205, 4.302653, 3.182446, 2.776445, 2.570582, 2.446912, 2.364624, 2.306004, 2.262157}
	if degrees <= len(first) {
		return first[degrees-1]
	}
	// The Cornish-Fisher expansion around the percentile z of the normal distribution.
	const z, zz = 1.959963985, 1.959963985 * 1.959963985
	const (
		g1 = z * (zz + 1) / 4
		g2 = z * ((5*zz+16)*zz + 3) / 96
		g3 = z * (((3*zz+19)*zz+17)*zz - 15) / 384
		g4 = z * ((((79*zz+776)*zz+1482)*zz-1920)*zz - 945) / 92160
	)
	n := float64(degrees)
	return z + (g1+(g2+(g3+g4/n)/n)/n)/n
}
