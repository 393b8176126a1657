package chaos

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/network"
)

// Rhythm says when the faults of a seed come, and how long they last.
type Rhythm string

// The rhythms. Only the set Cloud has the last two.
const (
	Bursts     Rhythm = "bursts"    // groups of faults, with quiet periods between them
	SlowBursts Rhythm = "slow"      // bursts of a few long faults
	Rapid      Rhythm = "rapid"     // many short faults; see rapid.go
	InFlight   Rhythm = "in-flight" // most faults hit requests in flight; see cloud.go
	Lasting    Rhythm = "lasting"   // one or two faults that outlast timeouts; see cloud.go
)

// Style has all choices that a seed makes before its first fault. They stay the same during the
// run, and results show them.
type Style struct {
	Rhythm Rhythm `json:"rhythm"`
	// Weights says how often each kind is picked, relative to the others.
	Weights map[Kind]float64 `json:"weights"`
	// Scale bounds the lengths of faults. It is 0 if each burst picks its own.
	Scale time.Duration `json:"scale_ns,omitempty"`
	// RareAfter is how long an event must be absent to count as rare. A fault may follow a rare event.
	RareAfter time.Duration `json:"rare_after_ns"`
	// Delays are active most of the time, so that other faults meet messages in flight.
	Delays []Delay `json:"delays,omitempty"`

	// WitnessKills and HealedKills are the probabilities of the two kills in planRestart.
	WitnessKills float64 `json:"witness_kills,omitempty"`
	HealedKills  float64 `json:"healed_kills,omitempty"`
	// Restarting is the only peer that restarts, or "" if all may.
	Restarting string `json:"restarting,omitempty"`
	// RestartBudget limits the restarts of each peer, by the system calls of their starts. 0 is no limit.
	RestartBudget int `json:"restart_budget,omitempty"`
	// Faults is the number of faults of the rhythm Lasting.
	Faults int `json:"faults,omitempty"`
}

// Delay is a background latency. It affects a percentage of the messages, or all if Percent is 0.
type Delay struct {
	Mean    time.Duration `json:"mean_ns"`
	Percent float64       `json:"percent,omitempty"`
}

func (d Delay) rule() network.Fault {
	return network.Fault{Kind: network.Latency, Delay: d.Mean, Jitter: d.Mean, Percent: d.Percent}
}

// fewAndLong reports whether the faults are so few and long that none follows an event, and that
// the system needs no rests.
func (s Style) fewAndLong() bool { return s.Rhythm == SlowBursts || s.Rhythm == Lasting }

// keepsDamage reports whether the style avoids the restarts that would wipe out damage, such as a
// leaked connection, before a check sees it.
func (s Style) keepsDamage() bool { return s.Rhythm == InFlight || s.Rhythm == Lasting }

// String describes the style for people.
func (s Style) String() string {
	parts := []string{string(s.Rhythm), "mostly " + strings.Join(s.heaviestKinds(), ", ")}
	for _, d := range s.Delays {
		parts = append(parts, "background "+d.rule().String())
	}
	if s.Faults > 0 {
		parts = append(parts, phrase.Counted(s.Faults, "long fault"))
	}
	if s.Restarting != "" {
		parts = append(parts, "only "+s.Restarting+" restarts")
	}
	if s.RestartBudget > 0 {
		parts = append(parts, fmt.Sprintf("restart budget %d", s.RestartBudget))
	}
	return strings.Join(parts, "; ")
}

// heaviestKinds returns the few kinds with the largest weights.
func (s Style) heaviestKinds() (names []string) {
	const most = 4
	for k := range s.Weights {
		names = append(names, string(k))
	}
	slices.SortFunc(names, func(a, b string) int {
		return cmp.Or(cmp.Compare(s.Weights[Kind(b)], s.Weights[Kind(a)]), cmp.Compare(a, b))
	})
	return names[:min(len(names), most)]
}

// slowFrom is the threshold for slow seeds: a seed can be slow only if faults may last this long.
const slowFrom = time.Minute

// pickStyle makes the choices of a seed.
func (g *Generator) pickStyle() Style {
	s := Style{Rhythm: Bursts}
	if !g.fewFaults() && !g.Aimed && g.longest() >= slowFrom && g.chance(slowFraction) {
		s.Rhythm = SlowBursts
	}
	s.Weights = g.pickWeights(s.Rhythm)
	s.RareAfter = g.logUniform(500*time.Millisecond, 8*time.Second)
	if s.Rhythm == SlowBursts || !g.mayVaryRhythm() {
		return s
	}
	if g.Cloud && len(g.Peers) > 0 {
		g.makeCloudChoices(&s)
	}
	if s.Rhythm == Bursts && g.chance(rapidFraction) {
		g.makeRapid(&s)
	}
	return s
}

// mayVaryRhythm reports whether the settings allow the rhythms Rapid, InFlight and Lasting. The run
// must have room for many faults and a known length, and the suite must ask neither for aimed
// faults nor for outages.
func (s *Settings) mayVaryRhythm() bool {
	return !s.fewFaults() && !s.Aimed && s.Length > 0 && !slices.Contains(s.Named, Outage)
}

// addDelay adds a background latency to a style.
func (g *Generator) addDelay(s *Style, mean time.Duration, percent float64) {
	s.Delays = append(s.Delays, Delay{rounded(min(mean, g.longest()/2)), percent})
}
