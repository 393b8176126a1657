package crew

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// respawningProcess is a Process that restarts its program whenever that exits on its own, as a
// service manager does. The peer counts as up in the meantime, so its commands fail as those of
// real clients would. It gives up if the program cannot be started at all, or if a fault has
// corrupted its data and it keeps exiting. In this file, a "start" is one process of the program,
// and a "death" is an exit that nobody asked for.
type respawningProcess struct {
	crew        *Crew
	instance    *instance
	pause       time.Duration // between a death and the next start
	start       startFunc
	stopping    context.Context // ends when a signal asks the program to end
	requestStop context.CancelFunc
	done        chan struct{}

	mu      sync.Mutex
	current Process // guarded by mu, like the fields below
	history respawnHistory
	failed  string // why it could not start again
}

// startFunc starts the program of a peer. The context limits only the start.
type startFunc func(context.Context) (Process, error)

// respawnHistory describes the starts of a respawning process.
type respawnHistory struct {
	runs    bool // false during the pause after a death
	frozen  bool
	since   time.Duration // the latest start, freeze or thaw
	before  time.Duration // the uptime of the latest start at the time since
	longest time.Duration // the longest uptime of the starts that are over
	deaths  int
	last    string  // the status of the latest death
	dead    Process // its process
}

// uptime returns how long the latest start has run, or 0 if it is over. A frozen program cannot crash, so
// that time does not count.
func (h respawnHistory) uptime(now time.Duration) time.Duration {
	switch {
	case !h.runs:
		return 0
	case h.frozen:
		return h.before
	}
	return h.before + now - h.since
}

// startRetryDelay is the least pause before a start that a fault has disturbed is repeated.
const startRetryDelay = time.Second

func (c *Crew) respawnDelay(name string) time.Duration {
	if c.opt.Respawn == nil {
		return 0
	}
	return c.opt.Respawn(name)
}

func (c *Crew) onlyOnFailure(name string) bool {
	return c.opt.OnFailure != nil && c.opt.OnFailure(name)
}

// restartsAfter reports whether another start follows the death of p. Without Options.Respawn, that
// is so only if p was still starting and a fault has hit a dependency. Whoever restarts a service
// by hand would then try again, too.
func (r *respawningProcess) restartsAfter(p Process) bool {
	c, name := r.crew, r.instance.Peer
	if c.respawnDelay(name) > 0 {
		return p.Status() != "" || !c.onlyOnFailure(name)
	}
	_, h := r.state()
	// A peer without a probe is ready at once, so only its uptime shows that its start is over.
	unprobed := c.opt.Unprobed != nil && c.opt.Unprobed(name)
	starting := !isClosed(r.instance.up) || unprobed && h.uptime(c.Now()) < steadyUptime
	return starting && c.dependencyDisturbed(name, h.since)
}

// respawn keeps a started program running.
func (c *Crew) respawn(i *instance, first Process, pause time.Duration, start startFunc) Process {
	r := &respawningProcess{
		crew: c, instance: i, pause: pause, start: start, done: make(chan struct{}),
		current: first, history: respawnHistory{runs: true, since: c.Now()},
	}
	r.stopping, r.requestStop = context.WithCancel(context.Background())
	c.group.Go(func() {
		defer close(r.done)
		for p := first; p != nil; p = r.next() {
			<-p.Done()
			r.ended(p)
		}
	})
	return r
}

// ended records the end of one start.
func (r *respawningProcess) ended(p Process) {
	now, died, status := r.crew.Now(), r.stopping.Err() == nil, cmp.Or(p.Status(), "exit status 0")
	switch {
	case !died:
	case !r.restartsAfter(p):
		died = false // the instance ends, and that is what gets reported
		r.requestStop()
	case r.inCrashLoop(now) && r.crew.staysDownIfCorrupted(r.instance, p):
		r.requestStop() // cancels the next start
	default:
		kind := r.crew.crashKind(p)
		warning := record.Respawned.At([]string{r.instance.Peer}, "%s exited on its own at %s (%s); restarting after %s",
			r.instance.Peer, record.Seconds(now), kind, phrase.Duration(r.pause))
		_, h := r.state()
		if s := r.crew.diagnose(r.instance.Peer).Signals; len(s) > 0 && s[len(s)-1].Ago <= now-h.since {
			warning.Text += "; " + s[len(s)-1].Text
		}
		warning.Topic = string(kind) // so that a frequent crash does not hide a rare one
		r.crew.warn(warning)
		r.recordPause(status, true)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	h := &r.history
	h.longest = max(h.longest, h.uptime(now))
	h.runs = false
	if died {
		h.deaths, h.last, h.dead = h.deaths+1, status, p
	}
}

// inCrashLoop reports whether the latest start is a respawn that has not stayed up yet.
func (r *respawningProcess) inCrashLoop(now time.Duration) bool {
	_, h := r.state()
	return h.deaths > 0 && h.uptime(now) < steadyUptime
}

// recordPause records the begin or the end of the pause after a death.
func (r *respawningProcess) recordPause(status string, active bool) {
	r.crew.mu.Lock()
	defer r.crew.mu.Unlock()
	r.crew.addFault(r.instance, event.MachineFault(event.Respawn, r.instance.Peer, "after "+status, active))
}

// next starts the program after the pause, once the peer is not frozen. It returns nil if the peer must end.
func (r *respawningProcess) next() Process {
	r.crew.AwaitDependencies(r.stopping, r.instance.Peer, 0)
	for waits := true; waits; {
		if closedWithin(r.stopping.Done(), r.pause) {
			return nil
		}
		r.mu.Lock()
		waits = r.history.frozen
		r.mu.Unlock()
	}
	_, h := r.state()
	r.recordPause(h.last, false)
	// Start without r.mu. The start takes Crew.mu, and a freeze takes r.mu while it holds Crew.mu.
	p, err := r.start(context.WithoutCancel(r.stopping))
	r.mu.Lock()
	if err != nil {
		r.failed = fmt.Sprintf("%s, and it did not start again: %v", h.last, err)
		r.mu.Unlock()
		return nil
	}
	r.current = p
	r.history.runs, r.history.since, r.history.before = true, r.crew.Now(), 0
	if r.history.frozen { // signals during the start have missed it
		_ = p.Signal(Freeze) // fails if it has ended
	}
	r.mu.Unlock()
	if r.stopping.Err() != nil {
		_ = p.Signal(Kill)
	}
	return p
}

// state returns the latest start, and the history up to it.
func (r *respawningProcess) state() (Process, respawnHistory) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.current, r.history
}

func (r *respawningProcess) Done() <-chan struct{} { return r.done }

func (r *respawningProcess) Status() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return cmp.Or(r.failed, r.current.Status())
}

func (r *respawningProcess) Tail(n int) []string {
	p, _ := r.state()
	return p.Tail(n)
}

// Signal also works during the pause: it cancels the next start, or holds it back.
func (r *respawningProcess) Signal(s Signal) (err error) {
	if s == Freeze || s == Thaw {
		r.mu.Lock()
		h, now := &r.history, r.crew.Now()
		h.before = h.uptime(now)
		h.since, h.frozen = now, s == Freeze
		err = r.current.Signal(s)
		r.mu.Unlock()
	} else {
		r.requestStop()
		p, _ := r.state()
		err = p.Signal(s)
	}
	if errors.Is(err, os.ErrProcessDone) {
		return nil
	}
	return err
}

// Stall implements Staller. It pauses a goroutine of the current process, and not of later ones.
func (r *respawningProcess) Stall(s Stall, paused func(site string)) (end func()) {
	p, _ := r.state()
	if staller, ok := p.(Staller); ok {
		return staller.Stall(s, paused)
	}
	return func() {}
}
