package sim

import (
	"maps"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/record"
)

// This file detects goroutine leaks: goroutines that pile up in one function of the program. The
// simulation lists all goroutines (a Census) before the first fault, and again after the last step.
// In most runs, the second list shows no pile, and the check is over.
//
// But the goroutines of a pile may only be waiting for a timeout, so the peers then get more time.
// That extra time must not change the verdict. So it is given only in runs that have passed and
// that skip the graceful shutdown (Spec.Abrupt), and the coordinator, which runs the suite, must
// not notice it.

const (
	// A peer has a pile if it has pileSize more goroutines in a function than any peer had before
	// the faults. Two more are allowed for each peer of the run, such as the reader and the writer
	// of a connection.
	pileSize = 8
	// pileMoments is the least number of different milliseconds in which they must have started.
	// That tells a leak from a pool of workers, which all start at once.
	pileMoments = 3
	// pileWait is the extra time. It is longer than the usual timeouts.
	pileWait = 64 * time.Second
)

// Goroutine is a goroutine of a peer, with its innermost call of the user's code.
type Goroutine struct {
	Function string
	Place    string // FILE:LINE
	Started  time.Duration
}

// Census has the goroutines of all peers by name, except for the idle workers of pools. A peer that
// is down has none.
type Census map[string][]Goroutine

// Baseline has, for each function, the most goroutines that any one peer had in it before the
// faults. One baseline serves all peers. So it also fits a restarted peer, which begins without
// goroutines, and a peer that takes over the role of another.
type Baseline map[string]int

// NewBaseline never returns nil.
func NewBaseline(c Census) Baseline {
	b := Baseline{}
	for _, goroutines := range c {
		for function, pile := range byFunction(goroutines) {
			b[function] = max(b[function], len(pile))
		}
	}
	return b
}

func byFunction(goroutines []Goroutine) map[string][]Goroutine {
	piles := map[string][]Goroutine{}
	for _, g := range goroutines {
		piles[g.Function] = append(piles[g.Function], g)
	}
	return piles
}

// PileUps returns a warning for each function whose goroutines have piled up. It names the first such peer.
func (b Baseline) PileUps(c Census) (warnings []record.Warning) {
	const text = "goroutines pile up in %s: %s has %d, and no peer had more than %d before the faults; " +
		"they still wait a minute after the last step, for example at %s"
	warned := map[string]bool{}
	for _, peer := range slices.Sorted(maps.Keys(c)) {
		piles := byFunction(c[peer])
		for _, function := range slices.Sorted(maps.Keys(piles)) {
			pile := piles[function]
			place, moments := "", map[time.Duration]bool{} // an example, and the times of the starts
			for _, g := range pile {
				place = max(place, g.Place) // the order of goroutines is not deterministic
				moments[g.Started.Truncate(time.Millisecond)] = true
			}
			threshold := b[function] + pileSize + 2*len(c)
			isLeak := len(pile) >= threshold && len(moments) >= pileMoments
			if isLeak && !warned[function] {
				warning := record.Tolerated.At([]string{peer}, text, function, peer, len(pile), b[function], place)
				warnings = append(warnings, warning.About("goroutines in "+function))
				warned[function] = true
			}
		}
	}
	return warnings
}

// LastingPileUps returns the PileUps that remain after a minute. after lets the peers run for a time,
// and then returns their census, or nil if it has failed.
func (b Baseline) LastingPileUps(now Census, after func(time.Duration) Census) []record.Warning {
	warnings := b.PileUps(now)
	for waited := time.Duration(0); waited < pileWait && len(warnings) > 0; {
		pause := max(waited, time.Second) // doubles the total
		waited += pause
		warnings = b.PileUps(after(pause))
	}
	return warnings
}

// WarnOfPileUps records the result of find, unless a fault is still active: goroutines may rightly
// wait for its end.
func WarnOfPileUps(book *record.Book, now time.Duration, find func() []record.Warning) {
	if len(book.ActiveFaults(now)) > 0 {
		return
	}
	for _, warning := range find() {
		book.Write(record.Change{Warning: &warning})
	}
}
