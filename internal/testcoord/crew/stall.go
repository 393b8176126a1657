package crew

import (
	"errors"
	"sync"
	"time"

	"peerlab.example/peerlab/internal/event"
)

// Stall is a fault that pauses one goroutine of a peer just before a lock, a sync or a change of a
// file, while the others keep running. The place in the code where it pauses is called its site.
type Stall struct {
	// Key selects the site, together with the seed.
	Key uint64
	// Length is the time until the stall ends. It includes the wait until a goroutine reaches a
	// site.
	Length time.Duration
	// Attached is set if the program contains peerlab, whose own goroutines must not pause.
	Attached bool
	// Writing is set for a stall during a start or a stop. The goroutine then pauses only before a
	// file change, and early changes are as likely as late ones.
	Writing bool
	// Sending also lets an unmodified program pause before it sends to another machine.
	Sending bool
}

// Staller is a Process whose goroutines can stall.
type Staller interface {
	// Stall begins a stall. If a goroutine pauses, it calls paused, but not after end has returned.
	Stall(s Stall, paused func(site string)) (end func())
}

// Stall begins a stall at a running peer. When a goroutine pauses, it records a fault and calls paused.
func (c *Crew) Stall(name string, s Stall, paused func(site string)) (end func(), err error) {
	err = c.eachRunning([]string{name}, func(i *instance) error {
		if end = c.stall(i, s, paused); end == nil {
			return errors.ErrUnsupported
		}
		c.mu.Lock()
		defer c.mu.Unlock()
		i.stalls = append(i.stalls, end)
		return nil
	})
	return end, err
}

// stall begins a stall in one process, and records a fault while a goroutine is paused. It returns
// nil if the process does not support stalls.
func (c *Crew) stall(i *instance, s Stall, paused func(site string)) (end func()) {
	process, ok := i.process.(Staller)
	if !ok {
		return nil
	}
	where := ""
	note := func(active bool) {
		c.mu.Lock()
		defer c.mu.Unlock()
		if !isClosed(i.ended) {
			c.addFault(i, event.MachineFault(event.Stall, i.peer.Name, where, active))
		}
	}
	s.Attached = c.opt.Program.Attaches()
	stop := process.Stall(s, func(site string) {
		where = "in " + site
		note(true)
		paused(site)
	})
	return sync.OnceFunc(func() {
		if stop(); where != "" {
			note(false)
		}
	})
}

// endStalls ends the stalls of an instance, which could keep it from ending.
func (c *Crew) endStalls(i *instance) {
	c.mu.Lock()
	stalls := i.stalls
	c.mu.Unlock()
	for _, end := range stalls {
		end()
	}
}
