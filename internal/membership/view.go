package membership

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"peerlab.example/peerlab/app"
)

// This file is the view: this peer's own table of the members of its group, which it builds from
// the reports of hashicorp/memberlist. Each start of a peer is a new "instance" with a new ID,
// so several entries can have the same name. One of them "owns" the name, and only that one is
// shown to users. (SWIM's incarnation numbers are unrelated: they order the rumours about one
// entry.) An "announcement" is the metadata that a member gossips about itself.

// establishedAfter is the age at which a member counts as established. When two peers with the same
// name start at almost the same time, the older one keeps the name. An established member keeps its
// name against any newcomer, whatever the clocks say.
const establishedAfter = 10 * time.Second

// entry is what this peer knows of one instance of a member.
type entry struct {
	app.Member        // Apps is replaced as a whole, never changed in place
	meta       string // the announcement, as decodeMeta has accepted it
	hash       uint64 // hash of the announcement
	listed     bool   // memberlist lists it as alive or suspect
	// These are the SWIM incarnation numbers of the newest alive and suspect rumours.
	aliveIncarnation, suspectIncarnation uint32
	since                                time.Time // when State last changed
	suspectUntil                         time.Time // by then, memberlist has ended the latest suspicion
	clockOffset                          *int64    // how far its clock is ahead of Clock.steady; nil if unknown
}

// compareAge orders members oldest first, and those of equal age by ID.
func compareAge(a, b *app.Member) int {
	return cmp.Or(a.JoinedAt.Compare(b.JoinedAt), cmp.Compare(a.ID, b.ID))
}

// view is what this peer believes about the group. One goroutine changes it; all may read it.
type view struct {
	self   string // memberlist's name of this node
	tuning func() Tuning

	mu      sync.Mutex
	entries map[string]*entry // guarded by mu; by memberlist's name
	ids     entryIndex        // guarded by mu; by ID; an attacker can reuse an ID
	names   entryIndex        // guarded by mu; the same entries by the name of their member
	owners  map[string]*entry // guarded by mu; the instance that Members shows for each name
	list    []app.Member      // guarded by mu; what Members returns; nil when out of date
	changed time.Time         // guarded by mu; when memberlist last reported a change
	events  []app.MemberEvent // guarded by mu; what update returns
}

func newView(self app.Member, tuning func() Tuning) *view {
	self.Self, self.State = true, app.Alive
	node, me := nodeName(self.Name, self.ID), &entry{Member: self}
	v := &view{
		self: node, tuning: tuning,
		entries: map[string]*entry{}, ids: entryIndex{}, names: entryIndex{}, owners: map[string]*entry{self.Name: me},
	}
	v.add(node, me)
	return v
}

// entryIndex has the entries for each key, in the order in which they were added.
type entryIndex map[string][]*entry

func (x entryIndex) remove(key string, e *entry) {
	x[key] = slices.DeleteFunc(x[key], func(other *entry) bool { return other == e })
	if len(x[key]) == 0 {
		delete(x, key)
	}
}

// add adds a new entry. The lock is held.
func (v *view) add(node string, e *entry) {
	v.entries[node] = e
	v.ids[e.ID] = append(v.ids[e.ID], e)
	v.names[e.Name] = append(v.names[e.Name], e)
}

// remove undoes add. The lock is held.
func (v *view) remove(node string, e *entry) {
	delete(v.entries, node)
	v.ids.remove(e.ID, e)
	v.names.remove(e.Name, e)
}

// members returns one instance of each member, oldest first. All readers share the list.
func (v *view) members() []app.Member {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.list == nil {
		v.list = slices.Grow(v.list, len(v.owners))
		byAge := func(a, b *entry) int { return compareAge(&a.Member, &b.Member) }
		for _, e := range slices.SortedFunc(maps.Values(v.owners), byAge) {
			v.list = append(v.list, e.Member)
		}
	}
	return v.list
}

// count counts the members that match, without making the list that members returns.
func (v *view) count(match func(app.Member) bool) (n int) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, e := range v.owners {
		if match(e.Member) {
			n++
		}
	}
	return n
}

// digest returns a hash of the live members' announcements, and the time when memberlist last
// reported a change. The hash leaves out suspects, so a peer that missed a refutation has a
// different hash.
func (v *view) digest() (sum uint64, changed time.Time) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, e := range v.entries {
		if e.listed && e.State != app.Suspect {
			sum += e.hash
		}
	}
	return sum, v.changed
}

// entry returns a copy of the entry of a peer, or an empty one.
func (v *view) entry(node string) entry {
	v.mu.Lock()
	defer v.mu.Unlock()
	if e := v.entries[node]; e != nil {
		return *e
	}
	return entry{}
}

// recordClockOffset stores how far the clock of a peer is ahead, and returns the known offsets of
// all live members.
func (v *view) recordClockOffset(node string, ahead int64) (all []int64) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if e := v.entries[node]; e != nil {
		e.clockOffset = &ahead
	}
	for _, e := range v.entries {
		if e.listed && e.clockOffset != nil {
			all = append(all, *e.clockOffset)
		}
	}
	return all
}

// setApps changes the applications of this peer.
func (v *view) setApps(apps []string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.entries[v.self].Apps, v.list = apps, nil
}

// byID returns a copy of the member with that ID.
func (v *view) byID(id string) (m app.Member, ok bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if e := v.find(id); e != nil {
		m, ok = e.Member, true
		m.Apps = slices.Clone(m.Apps)
	}
	return m, ok
}

// byName returns a copy of the member that members lists with that name.
func (v *view) byName(name string) (m app.Member, ok bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if e := v.owners[name]; e != nil {
		return e.Member, true
	}
	return m, false
}

// find returns the first entry with that ID, or nil. The lock is held.
func (v *view) find(id string) *entry {
	if found := v.ids[id]; len(found) > 0 {
		return found[0]
	}
	return nil
}

// nameRivals returns the live members that have the same name as m and a better right to it: older
// ones and, while m joins, also established ones.
func (v *view) nameRivals(m app.Member, joining bool) (out []app.Member) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, e := range v.names[m.Name] {
		if e.Self || !e.listed || !e.Live() {
			continue
		}
		age := time.Since(e.JoinedAt)
		older := compareAge(&e.Member, &m) < 0
		established := age >= establishedAfter || age < 0 // a negative age means that a clock is wrong
		if older || joining && established {
			out = append(out, e.Member)
		}
	}
	return out
}

// missingAddrs returns the addresses of seeds and lost members, except addresses that a live member
// uses. It also returns the number of live members.
func (v *view) missingAddrs(seeds []string) (addrs []string, live int) {
	v.mu.Lock()
	defer v.mu.Unlock()
	wanted := make(map[string]bool)
	for _, addr := range seeds {
		wanted[addr] = true
	}
	for _, e := range v.entries {
		if !e.Self && !e.listed && e.State == app.Lost {
			wanted[e.Addr] = true
		}
	}
	for _, e := range v.entries {
		if e.Self || e.listed {
			delete(wanted, e.Addr)
			live++
		}
	}
	return slices.Sorted(maps.Keys(wanted)), live
}

// leftButListed returns the nodes that have left, but that memberlist still lists.
func (v *view) leftButListed() (nodes []string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for node, e := range v.entries {
		if e.listed && e.State == app.Left {
			nodes = append(nodes, node)
		}
	}
	return nodes
}
