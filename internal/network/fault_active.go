package network

import (
	"cmp"
	"slices"
	"sync"
	"time"
)

// directedLink is one direction between this peer and another, on one channel (a class of traffic,
// such as packets or RPC).
type directedLink struct {
	from, to string // the names of the peers; "" if unknown
	addr     string // the address of the other peer
	ch       Channel
}

// FaultStatus describes an active fault.
type FaultStatus struct {
	Rule Fault
	// Left is the time until the fault ends automatically; 0 means never.
	Left time.Duration
	// Links are the links on which the fault has acted, sorted.
	Links []FaultHits
}

// FaultHits is what a fault has done on a link in one direction.
type FaultHits struct {
	// From and To are the names of peers, or an address if its peer is unknown.
	From, To string
	// Hits counts packets, segments of streams and dialled connections that the fault affected.
	Hits uint64
	// Lost counts packets that the fault dropped.
	Lost uint64
}

// activeFault is a fault that has been injected, and not healed yet. When Faults.HealLink exempts
// one link from a fault, it replaces the activeFault with a copy that shares its hitCounts.
type activeFault struct {
	Fault
	numbered bool      // the fault came without an ID, so Faults.Set gave it a number
	until    time.Time // zero if the fault has no time limit
	*hitCounts
}

// same reports whether a and b are the same fault, even if HealLink ran in between.
func (a *activeFault) same(b *activeFault) bool { return a.hitCounts == b.hitCounts }

// hitCounts counts what a fault has done.
type hitCounts struct {
	mu    sync.Mutex
	links map[[2]string]*FaultHits // guarded by mu; the key is {from, to}
}

// maxLinks limits the links that a fault remembers, because anybody can send from many addresses.
// All further addresses count as one.
const maxLinks = 4096

func (a *activeFault) status() FaultStatus {
	s := FaultStatus{Rule: a.Fault}
	if !a.until.IsZero() {
		s.Left = max(time.Until(a.until), time.Nanosecond)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, e := range a.links {
		s.Links = append(s.Links, *e)
	}
	slices.SortFunc(s.Links, func(x, y FaultHits) int { return cmp.Or(cmp.Compare(x.From, y.From), cmp.Compare(x.To, y.To)) })
	return s
}

// count counts a packet or a segment that the fault has affected.
func (a *activeFault) count(l directedLink, lost bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.links) >= maxLinks {
		l.addr = "more"
	}
	from, to := cmp.Or(l.from, l.addr), cmp.Or(l.to, l.addr)
	e := a.links[[2]string{from, to}]
	if e == nil {
		e = &FaultHits{From: from, To: to}
		a.links[[2]string{from, to}] = e
	}
	if e.Hits++; lost {
		e.Lost++
	}
}

// faultSet has the faults that are active at one time, the oldest first. The list never changes, so
// readers need no lock for it.
type faultSet struct {
	list []*activeFault

	mu sync.Mutex
	// cache has the results of the method affecting. It is nil if the faults name so few peers that
	// a search is fast. Guarded by mu.
	cache map[directedLink][]*activeFault
}

// If the faults have more than fewNames names, a faultSet remembers its results for up to maxCachedLinks links.
const fewNames, maxCachedLinks = 64, 256

func newFaultSet(faults []*activeFault) *faultSet {
	if len(faults) == 0 {
		return noFaults
	}
	s, names := &faultSet{list: faults}, 0
	for _, a := range faults {
		for _, g := range a.Groups {
			names += len(g)
		}
	}
	if names > fewNames {
		s.cache = map[directedLink][]*activeFault{}
	}
	return s
}

// affecting returns the faults that affect a link. Callers must not change the slice.
func (s *faultSet) affecting(l directedLink) []*activeFault {
	if s.cache == nil {
		return s.search(l)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	faults, known := s.cache[l]
	if !known {
		if len(s.cache) == maxCachedLinks {
			clear(s.cache)
		}
		faults = s.search(l)
		s.cache[l] = faults
	}
	return faults
}

// search computes the result of affecting without the cache. No fault affects what a peer sends to
// itself.
func (s *faultSet) search(l directedLink) (faults []*activeFault) {
	if l.from != "" && l.from == l.to {
		return nil
	}
	for _, a := range s.list {
		if a.On(l.ch) && a.Crosses(l.from, l.to) {
			faults = append(faults, a)
		}
	}
	return faults
}
