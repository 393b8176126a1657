// Package gonum compares peerlab's statistics and graph measures with those of the library gonum.
// The tests are here because gonum takes long to compile.
package gonum

import (
	"math"
	"math/rand/v2"
	"testing"

	"gonum.org/v1/gonum/stat"
	"gonum.org/v1/gonum/stat/distuv"

	"peerlab.example/peerlab/internal/measure"
	"peerlab.example/peerlab/internal/record"
)

func TestOverRuns(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 2))
	var floats []float64
	var figures []record.Number
	for n := 1; n <= 300; n++ {
		floats = append(floats, 1e9+1e6*random.NormFloat64())
		figures = append(figures, record.Number(floats[n-1]))
		if n == 1 {
			continue
		}
		mean, deviation := stat.MeanStdDev(floats, nil)
		margin := distuv.StudentsT{Sigma: 1, Nu: float64(n - 1)}.Quantile(0.975) * stat.StdErr(deviation, float64(n))
		got := measure.OverRuns(figures)
		if math.Abs(float64(got.Mean)/mean-1) > 1e-12 || math.Abs(float64(got.Margin)/margin-1) > 1e-5 {
			t.Errorf("%d runs: got %v ± %v, want %v ± %v", n, got.Mean, got.Margin, mean, margin)
		}
	}
}
