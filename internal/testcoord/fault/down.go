package fault

import (
	"fmt"
	"math"
	"slices"
	"sync"
	"time"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/chaos"
)

// downtime knows which peers are down, and when the others came back. A peer is down if it does not run,
// is frozen, or is cut off.
type downtime struct {
	crew Crew

	mu   sync.Mutex
	held map[string]int // guarded by mu; how many faults and steps have announced that a peer is down
	// until has the peers that were down at the latest look, and when they come back, or never.
	until   map[string]time.Duration // guarded by mu
	last    map[string]time.Duration // guarded by mu; when each peer was last down
	outages []outage                 // guarded by mu; each has more peers down than the one before
}

// outage is a moment at which most peers were down.
type outage struct {
	at       time.Duration
	down, of int
}

const never = time.Duration(math.MaxInt64)

// observe returns the peers that are down, and when they come back.
func (d *downtime) observe() map[string]time.Duration {
	now, all, until := d.crew.Now(), d.crew.Present(), map[string]time.Duration{}
	for _, active := range d.crew.NetworkFaults() {
		end := never
		if active.Left > 0 {
			end = now + active.Left
		}
		for _, name := range chaos.CutOff(all, active.Rule) {
			until[name] = max(until[name], end)
		}
	}
	for _, name := range all {
		if !d.crew.Awake(name) {
			until[name] = never
		}
	}
	return until
}

// look brings until and last up to date. It must follow each change, because a peer counts as down up to
// the first look that finds it back. The caller holds the lock.
func (d *downtime) look() {
	for name, end := range d.until {
		d.last[name] = max(d.last[name], min(end, d.crew.Now()))
	}
	d.until = d.observe()
	for name, n := range d.held {
		if n > 0 {
			d.until[name] = never
		}
	}
}

// hold counts some peers as down, until release is called.
func (d *downtime) hold(names []string) (release func()) {
	add := func(n int) {
		d.mu.Lock()
		defer d.mu.Unlock()
		for _, name := range names {
			d.held[name] += n
		}
		d.look()
	}
	add(1)
	return func() { add(-1) }
}

// peers returns the peers that are down, or have been back for less than recovery.
func (d *downtime) peers(recovery time.Duration) []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.look()
	return slices.DeleteFunc(d.crew.Present(), func(name string) bool {
		_, is := d.until[name]
		last, was := d.last[name]
		return !is && (!was || d.crew.Now()-last >= recovery)
	})
}

// noteOutage remembers if most peers are down, by a fault that began at some time.
func (d *downtime) noteOutage(at time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	o, n := outage{at, len(d.observe()), len(d.crew.Present())}, len(d.outages)
	if o.down > max(1, o.of/2) && (n == 0 || o.down > d.outages[n-1].down) {
		d.outages = append(d.outages, o)
	}
}

// Changing announces a step that may take peers down, or bring them back. The named peers count as down
// until done is called.
func (t *Table) Changing(names []string) (done func()) { return t.down.hold(names) }

// Hint returns advice for a failure, if faults of Play without limits had taken most peers down before it.
// Otherwise, it returns "".
func (t *Table) Hint(failure time.Duration) string {
	t.down.mu.Lock()
	defer t.down.mu.Unlock()
	for _, o := range slices.Backward(t.down.outages) {
		if o.at > failure {
			continue
		}
		count := fmt.Sprint(o.down, " of ", o.of)
		if o.down == o.of {
			count = fmt.Sprint("all ", o.of)
		}
		return fmt.Sprintf(`%s peers were down at %s; if the program need not survive that, limit chaos with `+
			`"at WHO", "at most N down", "recovery D" or "keeping RULE"`, count, record.Seconds(o.at))
	}
	return ""
}
