package crew

import (
	"errors"
	"sync"
	"time"

	"peerlab.example/peerlab/internal/event"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// Stall is a pause of one goroutine, before a lock or a sync.
type Stall struct {
	// Key selects the site, together with the seed.
	Key uint64
	// Length is the time until the stall ends. It includes the wait for a goroutine.
	Length time.Duration
	// Attached is set for a program with peerlab in it, which must go on.
	Attached bool
}

// Staller is a Process whose goroutines can stall.
type Staller interface {
	// Stall begins a stall. If a goroutine pauses, it calls paused, but not after end has returned.
	Stall(s Stall, paused func(site string)) (end func())
}

// Stall begins a stall at a running peer. When a goroutine pauses, it records a fault and calls paused.
func (c *Crew) Stall(name string, key uint64, length time.Duration, paused func(site string)) (end func(), err error) {
	err = c.eachRunning([]string{name}, func(i *instance) error {
		process, ok := i.process.(Staller)
		if !ok {
			return errors.ErrUnsupported
		}
		note := func(f *eventv1.Fault) {
			c.mu.Lock()
			defer c.mu.Unlock()
			if !isClosed(i.ended) {
				c.addFault(i, f)
			}
		}
		where := ""
		stop := process.Stall(Stall{key, length, c.opt.Program.Attaches()}, func(site string) {
			where = "in " + site
			note(event.MachineFault(event.Stall, name, where, true))
			paused(site)
		})
		end = sync.OnceFunc(func() {
			if stop(); where != "" {
				note(event.MachineFault(event.Stall, name, where, false))
			}
		})
		c.mu.Lock()
		defer c.mu.Unlock()
		i.stalls = append(i.stalls, end)
		return nil
	})
	return end, err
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
