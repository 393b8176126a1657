package machine

import (
	"cmp"
	"encoding/binary"
	"errors"
	"time"

	"github.com/tetratelabs/wazero/sys"
)

// This file reads what a process uses, without any effect on it. See overlay/runtime/machine_usage.go
// for the guest's part.

// usage is what the guest tells about itself.
type usage struct {
	at         uint64 // the address of the guest's variable, or 0
	goroutines uint64 // when it last began to wait
	weighs     bool   // set in a copy that only collects its garbage
	heap       uint64 // the result of that
}

// keepUsage is the host function "usage".
func (p *Process) keepUsage(arg []uint64) uint64 {
	p.usage.at = arg[0]
	return 0
}

// noteGoroutines keeps the number of goroutines, because a fork has no memory to read until it runs.
func (p *Process) noteGoroutines() {
	if p.usage.at != 0 {
		p.usage.goroutines = binary.LittleEndian.Uint64(p.bytes(p.usage.at, 8))
	}
}

// Begun reports whether the program has run. Goroutines and LiveHeap need that.
func (p *Process) Begun() bool { return p.waited }

// Goroutines returns what runtime.NumGoroutine would.
func (p *Process) Goroutines() uint64 { return p.usage.goroutines }

// Sockets returns the number of sockets that the program has open.
func (p *Process) Sockets() uint64 {
	if p.sockets[p.stdio] != nil { // the program takes it for a terminal
		return uint64(len(p.sockets) - 1)
	}
	return uint64(len(p.sockets))
}

// LiveHeap returns the bytes of all objects that the program can still reach. The process must not be the one
// that runs now.
//
// The size of the memory never shrinks, and the latest garbage collection may be hours ago. A new one would change
// the run, so it happens in a copy of the process, in a world of its own.
func (p *Process) LiveHeap() (uint64, error) {
	w := NewWorld(p.world.ctx, p.world.seed)
	w.now = p.world.now
	c := &Process{
		Command: p.Command, ID: p.ID, Machine: w.Add(Config{Name: p.Machine.Name, IP: p.Machine.IP}),
		program: p.program, from: p.snapshot(), world: w, random: clone(p.random), clockAt: p.clockAt,
		parked: true, waited: true, usage: usage{at: p.usage.at, weighs: true},
	}
	if c.from != p.from {
		defer c.from.memory.close()
	}
	defer w.Close()
	w.processes[c.ID] = c
	c.poke()
	if w.Run(w.Now() + time.Second); c.usage.heap == 0 {
		return 0, cmp.Or(w.err, c.Exit, errors.New("a goroutine is holding up the garbage collector"))
	}
	return c.usage.heap, nil
}

// beginWeighing ends the wait of a copy, and tells it to collect its garbage.
func (p *Process) beginWeighing(poll [4]uint64) {
	foundAt := poll[3]
	p.put32(foundAt, 0)
	p.put(p.usage.at+8, 1)
}

// weighed is the host function "weighed". It ends the copy.
func (p *Process) weighed(arg []uint64) uint64 {
	p.usage.heap = arg[0]
	panic(sys.NewExitError(0))
}
