package chaos

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

var shapes = []float64{0.34, 0.5, 1, 3}

// eachAbsence calls visit for the absences of some peers.
func eachAbsence(c Churn, peers int, length time.Duration, visit func(from, to time.Duration)) {
	for peer := range peers {
		a := c.Absences(rand.New(rand.NewPCG(1, uint64(peer))), length)
		for from, to := a.Next(); from < length; from, to = a.Next() {
			visit(from, to)
		}
	}
}

func TestChurnHasWeibullPeriods(t *testing.T) {
	t.Parallel()
	for _, shape := range shapes {
		c := Churn{Up: 2 * time.Minute, Down: 10 * time.Second, Shape: shape}
		a := c.Absences(rand.New(rand.NewPCG(1, 2)), math.MaxInt64)
		periods := map[time.Duration][]time.Duration{}
		for _, back := a.Next(); len(periods[c.Up]) < 10_000; {
			from, to := a.Next()
			periods[c.Up], periods[c.Down], back = append(periods[c.Up], from-back), append(periods[c.Down], to-from), to
		}
		for mean, drawn := range periods {
			slices.Sort(drawn)
			got, want := drawn[len(drawn)/2].Seconds(), mean.Seconds()/math.Gamma(1+1/shape)*math.Pow(math.Ln2, 1/shape)
			if math.Abs(got/want-1) > 0.15 {
				t.Errorf("shape %g, mean %s: got the median %.2fs, want %.2fs", shape, mean, got, want)
			}
		}
	}
}

// TestChurnIsSteadyFromTheStart fails if the first periods are drawn like the later ones.
func TestChurnIsSteadyFromTheStart(t *testing.T) {
	t.Parallel()
	const peers = 10_000
	for _, shape := range shapes {
		down := map[time.Duration]int{0: 0, time.Second: 0, 5 * time.Second: 0, 20 * time.Second: 0, 100 * time.Second: 0}
		early := 0 // the departures in the first 4 s
		eachAbsence(Churn{Up: 30 * time.Second, Down: 10 * time.Second, Shape: shape}, peers, 2*time.Minute, func(from, to time.Duration) {
			for at := range down {
				if from <= at && at < to {
					down[at]++
				}
			}
			if from > 0 && from < 4*time.Second {
				early++
			}
		})
		for at, n := range down {
			if share := float64(n) / peers; math.Abs(share-0.25) > 0.02 {
				t.Errorf("shape %g: got a share of %.3f down at %s, want 0.25", shape, share, at)
			}
		}
		if want := peers * 4 / 40; early < want*8/10 || early > want*12/10 {
			t.Errorf("shape %g: got %d departures in the first 4s, want about %d", shape, early, want)
		}
	}
}

func TestHalfTheMeansGiveTwiceTheDepartures(t *testing.T) {
	t.Parallel()
	for _, shape := range shapes {
		departures := func(up time.Duration) (n float64) {
			eachAbsence(Churn{Up: up, Down: up / 4, Shape: shape}, 1000, time.Hour, func(_, _ time.Duration) { n++ })
			return n
		}
		if got := departures(time.Minute) / departures(2*time.Minute); math.Abs(got-2) > 0.2 {
			t.Errorf("shape %g: got %.2f times the departures, want 2", shape, got)
		}
	}
}

func TestChurnAtItsExtremes(t *testing.T) {
	t.Parallel()
	for _, c := range []Churn{
		{time.Millisecond, time.Millisecond, MinShape}, {math.MaxInt64, math.MaxInt64, MinShape},
		{time.Millisecond, math.MaxInt64, MaxShape}, {math.MaxInt64, time.Millisecond, 1},
	} {
		eachAbsence(c, 50, time.Second, func(from, to time.Duration) {
			if from < 0 || to < from || to > time.Second {
				t.Fatalf("%+v: got an absence from %s to %s, want one within 1s", c, from, to)
			}
		})
	}
}
