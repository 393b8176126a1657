package membership

import (
	"math"
	"time"

	"peerlab.example/peerlab/app"
)

// The view is this peer's own table of the members of its group. The methods in this file apply the
// reports of hashicorp/memberlist to it, and collect events for applications. Call them only in a
// function passed to update. An entry is "listed" while memberlist counts it as alive or suspect.
//
// A restarted member is another instance with the same name and a new ID. Both together form its
// "node", by which memberlist knows it. Each name belongs to one instance at a time, its owner:
// users see only that one. When it has left or is lost, another live instance gets the name.

// update changes the view and returns the events to report.
func (v *view) update(change func()) []app.MemberEvent {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.list = nil // the cached list of members may become outdated
	v.events = nil
	change()
	return v.events
}

func (v *view) report(c app.Change, e *entry) {
	v.events = append(v.events, app.MemberEvent{Change: c, Member: e.Member})
}

// changes maps each state to the change that leads to it.
var changes = map[app.State]app.Change{
	app.Alive: app.Recovered, app.Suspect: app.Suspected, app.Left: app.HasLeft, app.Lost: app.WasLost,
}

// setState changes the state of an instance. If no live instance then owns the name, the
// newest one that is alive takes it over, and is reported as joined.
func (v *view) setState(e *entry, s app.State) {
	e.State, e.since = s, time.Now()
	owner := v.owners[e.Name]
	if e == owner {
		v.report(changes[s], e)
	}
	if owner != nil && owner.Live() {
		return
	}
	next := v.newestAlive(e.Name)
	if next == nil {
		return
	}
	if owner != nil && !owner.listed {
		v.remove(nodeName(owner.Name, owner.ID), owner)
	}
	v.owners[e.Name] = next
	v.report(app.Joined, next)
}

// newestAlive returns the most recently started instance that is alive, or nil.
func (v *view) newestAlive(name string) (newest *entry) {
	for _, e := range v.names[name] {
		if e.State == app.Alive && (newest == nil || compareAge(&newest.Member, &e.Member) < 0) {
			newest = e
		}
	}
	return newest
}

// applyAnnouncement handles a peer that joined or changed its announcement. The address cannot
// change, because the ID depends on it.
func (v *view) applyAnnouncement(node string, m app.Member, meta string) {
	v.changed = time.Now()
	e := v.entries[node]
	if e == nil {
		e = &entry{Member: m}
		v.add(node, e)
	}
	joined := !e.listed
	e.listed, e.meta, e.hash = true, meta, hash("%q %q", node, meta)
	if e.Self || e.State == app.Left { // ignore news about this peer and members that left
		return
	}
	e.RPCAddr, e.Apps, e.JoinedAt = m.RPCAddr, m.Apps, m.JoinedAt
	if joined {
		v.setState(e, app.Alive)
	} else if v.owners[e.Name] == e {
		v.report(app.Updated, e)
	}
}

// applyDrop handles a node that memberlist no longer considers alive. A node that sent no leave
// message is lost.
func (v *view) applyDrop(node string) {
	v.changed = time.Now()
	e := v.entries[node]
	if e == nil {
		return
	}
	e.listed = false
	switch {
	case e.Self:
		e.State = app.Left
	case v.owners[e.Name] != e:
		v.remove(node, e)
	case e.Live():
		v.setState(e, app.Lost)
	}
}

// probeAcked handles the ack of a probe.
func (v *view) probeAcked(node string, rtt time.Duration) {
	e := v.entries[node]
	if e == nil {
		return
	}
	e.RTT = rtt
	if e.listed && e.State == app.Lost { // it answers, so markCrashed was wrong about it
		v.setState(e, app.Alive)
	}
}

// applyRumour handles an alive or suspect message that memberlist has accepted. As in SWIM, only an
// alive message with a higher incarnation number refutes a suspicion.
func (v *view) applyRumour(r rumour) {
	v.changed = time.Now()
	e := v.entries[r.Node]
	if e == nil || e.Self || !e.listed || e.State == app.Left {
		return
	}
	switch {
	case r.kind == msgAlive:
		e.aliveIncarnation = max(e.aliveIncarnation, r.Incarnation)
		if e.State != app.Alive && r.Incarnation > e.suspectIncarnation {
			v.setState(e, app.Alive)
		}
	// A suspect message counts unless a newer alive message has already refuted it.
	case r.Incarnation >= e.aliveIncarnation:
		e.suspectIncarnation = max(e.suspectIncarnation, r.Incarnation)
		if e.State == app.Alive {
			e.suspectUntil = time.Now().Add(v.maxSuspicion())
			v.setState(e, app.Suspect)
		}
	}
}

// markLeft handles the leave message of a member. A member that has left never comes back.
func (v *view) markLeft(id string) {
	if e := v.find(id); e != nil && !e.Self && e.State != app.Left {
		v.setState(e, app.Left)
	}
}

// markCrashed marks an older instance as lost, because it does not answer. by is the ID of the
// newer one.
func (v *view) markCrashed(id, by string) {
	e, newer := v.find(id), v.find(by)
	if e == nil || newer == nil || e.Self || !e.Live() {
		return
	}
	replaced := newer.Name == e.Name && compareAge(&e.Member, &newer.Member) < 0
	if !replaced {
		return
	}
	e.suspectIncarnation = max(e.suspectIncarnation, e.aliveIncarnation) // only a rumour with a higher incarnation refutes the loss
	v.setState(e, app.Lost)
}

// maxSuspicion returns twice the longest time that memberlist suspects a member.
func (v *view) maxSuspicion() time.Duration {
	t := v.tuning()
	sizeFactor := max(1, math.Log10(float64(len(v.entries))))
	return time.Duration(2 * sizeFactor * float64(t.SuspicionMult*t.SuspicionMaxMult) * float64(t.ProbeInterval))
}

// tick ends old suspicions: memberlist has cleared them, but this node missed the rumour. It also
// forgets members that have been gone for too long.
func (v *view) tick() {
	keep := v.tuning().KeepGone
	for node, e := range v.entries {
		age := time.Since(e.since)
		gone := !e.Self && !e.listed && !e.Live()
		crowded := len(v.entries) > 2*maxMembers
		switch {
		case e.State == app.Suspect && time.Now().After(e.suspectUntil):
			v.setState(e, app.Alive)
		case gone && (age > keep || crowded):
			v.remove(node, e)
			delete(v.owners, e.Name) // e is the owner, because other instances are removed when unlisted
		}
	}
}
