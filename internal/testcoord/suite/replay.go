package suite

import (
	"cmp"
	"fmt"

	"peerlab.example/peerlab/internal/testcoord/words"
)

// Latencies returns the names of the simulation's latency profiles. The first is the default.
func Latencies() []string { return []string{"lan", "wan", "lossy"} }

// Replay names the simulation settings with which a seed once failed. A header line such as "seed
// 42 replay fast latency wan" records them, and so makes the suite a regression test.
type Replay struct {
	Fast    bool
	Latency string // one of Latencies
}

// SeedLine returns the header line for a seed that has failed in this simulation.
func (r Replay) SeedLine(seed uint64) string {
	mode := "default"
	if r.Fast {
		mode = "fast"
	}
	line := fmt.Sprintf("seed %d replay %s", seed, mode)
	if r.Latency != Latencies()[0] {
		line += " latency " + r.Latency
	}
	return line
}

// readReplay parses "replay MODE [latency PROFILE]".
func readReplay(l words.Line) (*Replay, error) {
	n := len(l.Words)
	if n == 1 || n == 3 && l.Is(2, "latency") {
		return nil, words.ErrorAt(l.Col(n), "", "incomplete line; example: seed 42 replay fast latency wan")
	}
	r := &Replay{Fast: l.Is(1, "fast"), Latency: Latencies()[0]}
	err := l.After(1).OneOf("a simulation", []string{"fast", "default"})
	if !l.Is(2, "latency") {
		return r, cmp.Or(err, l.MustEndAt(2))
	}
	r.Latency = l.Words[3].Text
	return r, cmp.Or(err, l.After(3).OneOf("a latency profile", Latencies()), l.MustEndAt(4))
}
