package fast

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim/seeded"
)

// This file warns of goroutines that pile up in one function of the program. It counts them before the first
// fault, and after the last step. Most seeds need no more than that.
//
// But a pile may only wait for a timeout, so the peers then get more time. That must not change the verdict.
// So it happens only in the seeds of a search whose peers need no goodbye, after all checks, and with the peers
// cut off from the coordinator.

const (
	// A peer has a pile if it has this many more goroutines in a function than any peer had before the faults,
	// plus two for each peer, as for the reader and the writer of a connection.
	pileSize = 8
	// pileMoments is in how many different milliseconds they must have started. A pool starts at once.
	pileMoments = 3
	// pileWait outlasts the usual timeouts.
	pileWait = 64 * time.Second
)

type leakWatch struct {
	mu     sync.Mutex
	before map[string]int // guarded by mu; by function, the most at one peer; nil until the first fault
}

// pile has the goroutines of one peer in one function.
type pile struct {
	place   string // where one of them waits
	count   int
	moments map[time.Duration]bool
}

// piles returns those of a running peer by their function. It omits the idle workers of pools.
func (p *place) piles() map[string]*pile {
	last := p.last.Load()
	if last == nil || last.dead.Load() {
		return nil
	}
	piles := map[string]*pile{}
	for _, g := range last.group.Goroutines() {
		function, place, found := command.UsersCall(g.Calls)
		if !found || g.InPool {
			continue
		}
		if piles[function] == nil {
			piles[function] = &pile{moments: map[time.Duration]bool{}}
		}
		in := piles[function]
		in.count++
		in.place = max(in.place, place) // the order of goroutines is not deterministic
		in.moments[time.Duration(g.Started).Truncate(time.Millisecond)] = true
	}
	return piles
}

// countBeforeFaults is called at each fault, and counts at the first.
func (s *simulation) countBeforeFaults() {
	if !seeded.Built || !s.spec.Abrupt || len(s.places) > fewPeers {
		return
	}
	seeded.Outside(func() {
		s.leaks.mu.Lock()
		defer s.leaks.mu.Unlock()
		if s.leaks.before != nil {
			return
		}
		s.leaks.before = map[string]int{}
		for _, p := range s.places {
			for function, in := range p.piles() {
				s.leaks.before[function] = max(s.leaks.before[function], in.count)
			}
		}
	})
}

// pileUps returns a warning for each function whose goroutines have piled up at some peer.
func (s *simulation) pileUps() (warnings map[string]record.Gap) {
	const text = "goroutines pile up in %s: %s has %d, and no peer had more than %d before the faults; " +
		"they still wait a minute after the last step, for example at %s"
	seeded.Outside(func() {
		s.leaks.mu.Lock()
		defer s.leaks.mu.Unlock()
		if s.leaks.before == nil {
			return
		}
		warnings = map[string]record.Gap{}
		for _, name := range slices.Backward(s.suite.Peers) { // so a warning names the first
			for function, in := range s.places[name].piles() {
				before := s.leaks.before[function]
				if in.count >= before+pileSize+2*len(s.places) && len(in.moments) >= pileMoments {
					gap := record.Tolerated.At([]string{name}, text, function, name, in.count, before, in.place)
					warnings[function] = gap.About("goroutines in " + function)
				}
			}
		}
	})
	return warnings
}

// warnOfLeaks records the piles that stay. The caller must then kill the peers.
func (s *simulation) warnOfLeaks(ctx context.Context, book *record.Book) {
	if len(book.ActiveFaults(s.crew.Now())) > 0 { // they may rightly wait for its end
		return
	}
	s.cutOff.Store(true)
	warnings := s.pileUps()
	for waited := time.Duration(0); waited < pileWait && len(warnings) > 0; {
		pause := max(waited, time.Second)
		if sleep.For(ctx, pause) != nil {
			return
		}
		waited += pause
		warnings = s.pileUps()
	}
	for _, function := range slices.Sorted(maps.Keys(warnings)) {
		book.Write(record.Change{Gap: new(warnings[function])})
	}
}
