package fault

import (
	"math"
	"slices"
	"sync"
	"time"

	"peerlab.example/peerlab/internal/chaos"
)

// downTracker tracks which peers are down, and when the others last came back. A peer counts as
// down if it is not running, is frozen, or is cut off by a partition. Clients never count.
type downTracker struct {
	crew Crew

	mu   sync.Mutex
	held map[string]int // guarded by mu; how many faults and steps have announced that a peer is down
	// until maps each peer that was down at the latest refresh to the time of its return, or to
	// never.
	until map[string]time.Duration // guarded by mu
	last  map[string]time.Duration // guarded by mu; when each peer was last down
}

const never = time.Duration(math.MaxInt64)

func newDownTracker(crew Crew) *downTracker {
	return &downTracker{crew: crew, held: map[string]int{}, until: map[string]time.Duration{}, last: map[string]time.Duration{}}
}

// observe maps each of the named peers that is down now to the time of its return, or to never if
// that is unknown.
func (d *downTracker) observe(names []string) map[string]time.Duration {
	cut, until := d.cutOff(), map[string]time.Duration{}
	for _, name := range names {
		if !d.crew.Awake(name) {
			until[name] = never
		} else if end, is := cut[name]; is {
			until[name] = end
		}
	}
	return until
}

// cutOff returns the peers that the network cuts off, and until when.
func (d *downTracker) cutOff() map[string]time.Duration {
	now, until := d.crew.Now(), map[string]time.Duration{}
	for _, active := range d.crew.NetworkFaults() {
		if !chaos.Cuts(active.Rule) { // avoids building the list of all peers
			continue
		}
		end := never
		if active.Left > 0 {
			end = now + active.Left
		}
		for _, name := range chaos.CutOff(d.crew.Servers(), active.Rule) {
			until[name] = max(until[name], end)
		}
	}
	return until
}

// refresh updates until and last for some peers. Call it after each change, because a peer counts
// as down until a refresh finds it up. The caller holds the lock.
func (d *downTracker) refresh(names []string) {
	seen := d.observe(names)
	for _, name := range names {
		if end, was := d.until[name]; was {
			d.last[name] = max(d.last[name], min(end, d.crew.Now()))
		}
		if d.held[name] > 0 {
			d.until[name] = never
		} else if end, is := seen[name]; is {
			d.until[name] = end
		} else {
			delete(d.until, name)
		}
	}
}

// hold counts the named peers as down until release is called, even if they still run. It refreshes
// only these peers, so that its cost does not grow with the size of the run.
func (d *downTracker) hold(names []string) (release func()) {
	add := func(n int) {
		d.mu.Lock()
		defer d.mu.Unlock()
		for _, name := range names {
			d.held[name] += n
		}
		d.refresh(names)
	}
	add(1)
	return func() { add(-1) }
}

// refreshAll refreshes all peers. Call it after a change that may affect any of them.
func (d *downTracker) refreshAll() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.refresh(d.crew.Servers())
}

// downOrRecovering returns the peers that are down, or have been back for less than recovery.
func (d *downTracker) downOrRecovering(recovery time.Duration) []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	all := d.crew.Servers()
	d.refresh(all)
	return slices.DeleteFunc(all, func(name string) bool {
		_, isDown := d.until[name]
		last, wasDown := d.last[name]
		return !isDown && (!wasDown || d.crew.Now()-last >= recovery)
	})
}

// Changing announces a step that may take peers down, or bring them back. The named peers count as down
// until done is called.
func (t *Table) Changing(names []string) (done func()) {
	release := t.down.hold(names)
	t.down.refreshAll()
	return func() {
		release()
		t.down.refreshAll()
	}
}
