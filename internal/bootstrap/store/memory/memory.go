// Package memory is a bootstrap store that keeps rosters in memory. Package bolt adds a file to it.
package memory

import (
	"cmp"
	"context"
	"sync"

	"peerlab.example/peerlab/internal/bootstrap"
	bootstrapv1 "peerlab.example/peerlab/proto/peerlab/bootstrap/v1"
)

// Store implements bootstrap.Store. It keeps one roster, a list of peers, for each group.
//
// A full store deletes ("forgets") an empty group to make room for a new one. The revision of a
// roster must never go back, even if its group is created again. So all new groups start from
// floor, the highest revision of any forgotten group.
type Store struct {
	maxGroups int
	save      func(changed, forgotten *bootstrapv1.Roster) error // nil to save nothing

	// writers is read-locked by changes of existing groups, which may run at the same time. It is
	// locked by a change that adds a group and may forget another.
	writers sync.RWMutex

	mu     sync.Mutex
	groups map[string]*group // guarded by mu
	floor  uint64            // guarded by mu
	clock  uint64            // guarded by mu; counts changes
	closed bool              // guarded by mu
}

type group struct {
	writer  sync.Mutex          // held while a change is saved
	roster  *bootstrapv1.Roster // guarded by Store.mu
	changed uint64              // guarded by Store.mu; the clock at the last change
}

// New returns an empty store for at most maxGroups groups; 0 means bootstrap.DefaultMaxGroups.
func New(maxGroups int) *Store { return Restore(maxGroups, 0, nil, nil) }

// Restore returns a store with saved rosters. floor is the highest revision of a forgotten group.
// The store calls save before a change becomes visible, concurrently for different groups.
// forgotten is the roster of the group that is removed to make room, or nil.
func Restore(maxGroups int, floor uint64, rosters []*bootstrapv1.Roster, save func(changed, forgotten *bootstrapv1.Roster) error) *Store {
	s := &Store{
		maxGroups: cmp.Or(maxGroups, bootstrap.DefaultMaxGroups), save: save, floor: floor,
		groups: make(map[string]*group),
	}
	for _, r := range rosters {
		s.groups[r.GetGroup()] = &group{roster: r}
	}
	return s
}

// Load implements bootstrap.Store.
func (s *Store) Load(ctx context.Context, name string) (*bootstrapv1.Roster, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	g := s.groups[name]
	switch {
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case s.closed:
		return nil, bootstrap.ErrClosed
	case g == nil:
		return &bootstrapv1.Roster{Group: name, Revision: s.floor}, nil
	}
	return g.roster, nil
}

// CompareAndSwap implements bootstrap.Store.
func (s *Store) CompareAndSwap(ctx context.Context, name string, revision uint64, r *bootstrapv1.Roster) error {
	defer s.lock(name)()
	current, err := s.Load(ctx, name)
	if err != nil {
		return err
	}
	if current.GetRevision() != revision {
		return bootstrap.ErrConflict
	}
	forgotten, err := s.makeRoom(name)
	if err != nil {
		return err
	}
	if s.save != nil {
		if err := s.save(r, forgotten); err != nil {
			return err
		}
	}
	s.publish(r, forgotten)
	return nil
}

// lock blocks other changes of a group. If the group is new, it blocks changes of all groups. It
// returns the function that unlocks.
func (s *Store) lock(name string) (unlock func()) {
	s.writers.RLock()
	s.mu.Lock()
	g := s.groups[name]
	s.mu.Unlock()
	if g == nil {
		s.writers.RUnlock()
		s.writers.Lock()
		return s.writers.Unlock
	}
	g.writer.Lock()
	return func() {
		g.writer.Unlock()
		s.writers.RUnlock()
	}
}

// makeRoom returns the group to forget if the named group is new and the store is full. It selects
// the group that has been without peers for longest.
func (s *Store) makeRoom(name string) (*bootstrapv1.Roster, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.groups[name] != nil || len(s.groups) < s.maxGroups {
		return nil, nil //nolint:nilnil // there is room
	}
	var oldest *group
	for _, g := range s.groups {
		if len(g.roster.GetPeers()) == 0 && (oldest == nil || g.changed < oldest.changed) {
			oldest = g
		}
	}
	if oldest == nil {
		return nil, bootstrap.ErrTooManyGroups
	}
	return oldest.roster, nil
}

// publish makes a change visible.
func (s *Store) publish(r, forgotten *bootstrapv1.Roster) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if forgotten != nil {
		delete(s.groups, forgotten.GetGroup())
		s.floor = max(s.floor, forgotten.GetRevision())
	}
	g := s.groups[r.GetGroup()]
	if g == nil {
		g = &group{}
		s.groups[r.GetGroup()] = g
	}
	s.clock++
	g.roster, g.changed = r, s.clock
}

// All implements bootstrap.Store.
func (s *Store) All(ctx context.Context) ([]*bootstrapv1.Roster, error) {
	if err := s.Healthy(ctx); err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	rosters := make([]*bootstrapv1.Roster, 0, len(s.groups))
	for _, g := range s.groups {
		rosters = append(rosters, g.roster)
	}
	return rosters, nil
}

// Healthy returns nil until the store is closed.
func (s *Store) Healthy(ctx context.Context) error {
	_, err := s.Load(ctx, "")
	return err
}

// Close makes all later calls fail. It is idempotent.
func (s *Store) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	return nil
}
