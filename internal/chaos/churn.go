package chaos

import (
	"math"
	"math/rand/v2"
	"time"
)

// Churn describes peers that come and go: each peer alternates between a period in which it is up
// and one in which it is down, called an absence. The lengths of both have Weibull distributions.
type Churn struct {
	// Up and Down are the mean lengths of the periods.
	Up, Down time.Duration
	// Shape is between MinShape and MaxShape. With 1, the periods are exponential. A smaller shape gives many short
	// periods, and a few very long ones.
	Shape float64
}

// These are the limits for Churn.Shape. Below MinShape, nearly all periods are too short to happen.
const (
	MinShape = 0.1
	MaxShape = 10.0
)

// Absences draws the times at which one peer is down.
type Absences struct {
	churn  Churn
	random *rand.Rand
	length time.Duration
	back   time.Duration // the end of the latest absence
	begun  bool
}

// Absences returns the absences of one peer during a churn of the given length. They start in the
// steady state, so the expected fraction of peers that are up is the same at every moment.
func (c Churn) Absences(random *rand.Rand, length time.Duration) *Absences {
	return &Absences{churn: c, random: random, length: length}
}

// Next returns the start and the end of the next absence. Both are capped at the length of the
// churn, so from equals that length if there are no more absences.
//
// The first call starts in the middle of a period, in which the peer may be up or down.
func (a *Absences) Next() (from, to time.Duration) {
	up, down := float64(a.churn.Up), float64(a.churn.Down)
	switch {
	case a.begun:
		up, down = a.period(up), a.period(down)
	case a.random.Float64() < up/(up+down):
		up, down = a.remainder(up), a.period(down)
	default:
		up, down = 0, a.remainder(down)
	}
	from = a.after(a.back, up)
	a.back, a.begun = a.after(from, down), true
	return from, a.back
}

// after adds a period in nanoseconds to a time. The period may be too long for a Duration.
func (a *Absences) after(t time.Duration, period float64) time.Duration {
	if period >= float64(a.length-t) {
		return a.length
	}
	return t + time.Duration(period)
}

// period draws a whole period with a mean.
func (a *Absences) period(mean float64) float64 { return a.weibull(mean, a.random.ExpFloat64()) }

// remainder draws what is left of the period that contains a random moment. Such a moment falls into a period in
// proportion to its length, which turns the exponential variable of period into a gamma variable.
func (a *Absences) remainder(mean float64) float64 {
	return a.random.Float64() * a.weibull(mean, gamma(a.random, 1+1/a.churn.Shape))
}

// weibull converts a variable with the standard exponential distribution to a period with a mean.
func (a *Absences) weibull(mean, x float64) float64 {
	scale := mean / math.Gamma(1+1/a.churn.Shape)
	return scale * math.Pow(x, 1/a.churn.Shape)
}

// gamma draws from the gamma distribution with a shape of at least 1, by the method of Marsaglia and Tsang.
func gamma(random *rand.Rand, shape float64) float64 {
	d := shape - 1.0/3
	for {
		x := random.NormFloat64()
		v := math.Pow(1+x/math.Sqrt(9*d), 3)
		if v > 0 && math.Log(random.Float64()) < x*x/2+d-d*v+d*math.Log(v) {
			return d * v
		}
	}
}
