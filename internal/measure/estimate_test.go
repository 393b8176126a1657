package measure

import (
	"math"
	"math/rand/v2"
	"testing"

	"gonum.org/v1/gonum/stat"
	"gonum.org/v1/gonum/stat/distuv"

	"peerlab.example/peerlab/internal/record"
)

func TestOverRunsAgainstGonum(t *testing.T) {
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
		got := OverRuns(figures)
		if math.Abs(float64(got.Mean)/mean-1) > 1e-12 || math.Abs(float64(got.Margin)/margin-1) > 1e-5 {
			t.Errorf("%d runs: got %v ± %v, want %v ± %v", n, got.Mean, got.Margin, mean, margin)
		}
	}
}

func TestOverRunsAtTheEdges(t *testing.T) {
	t.Parallel()
	never := record.Never
	for want, figures := range map[Estimate][]record.Number{
		{Mean: 3, Margin: never, Low: 3, High: 3}:                   {3},
		{Mean: 0.1, Low: 0.1, High: 0.1}:                            {0.1, 0.1, 0.1},
		{Mean: never, Never: 2, Margin: never, Low: 3, High: never}: {never, 3, never},
	} {
		if got := OverRuns(figures); got != want {
			t.Errorf("%v: got %+v, want %+v", figures, got, want)
		}
	}
}
