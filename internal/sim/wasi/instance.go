package wasi

import (
	"context"
	"encoding/binary"
	"errors"
	"maps"
	"slices"
	"sync/atomic"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"
	"github.com/tetratelabs/wazero/experimental"
	"github.com/tetratelabs/wazero/sys"

	"peerlab.example/peerlab/internal/sim/machine"
)

// instance is one simulated process that runs a WebAssembly program in wazero. It implements
// machine.Instance.
type instance struct {
	*machine.Process
	forkedState
	// from is set in a copy of a process that has not run yet. It has the state to continue from.
	from   *snapshot
	module api.Module // nil until it runs
	// watched also has the module, for the method Stack, which another goroutine calls.
	watched atomic.Value
	called  bool // whether it has called the host; a module that has not may lack a memory
	// parts are the functions that were compiled on demand for this process, by their number. For
	// the key restKey, see program.go.
	parts map[int]api.Module
}

// forkedState is the part of an instance that Fork copies.
type forkedState struct {
	program        *Program
	poll           [4]uint64        // the parameters of the current call of poll_oneoff
	until          int64            // when that call ends; see wait
	requestedSizes map[uint64]int64 // by the address of a mapping, the size that the program has asked for
	sites          *siteCache       // where goroutines can be paused; nil until the first call of stall

	// These are the addresses of variables that the program's runtime shares with the simulation,
	// or 0.
	schedulingAt  uint64   // see writeSchedulingState
	clockAt       uint64   // see lendClock
	usageAt       uint64   // its count of goroutines
	randomRegions []region // its random state
}

// region is a part of a program's memory.
type region struct{ at, size uint64 }

// Instance implements machine.Program.
func (p *Program) Instance(of *machine.Process) machine.Instance {
	return &instance{Process: of, forkedState: forkedState{program: p, requestedSizes: map[uint64]int64{}}}
}

func (p *instance) Run() error {
	c := wazero.NewModuleConfig().WithName("").WithArgs(p.Args...).WithStartFunctions()
	for _, k := range slices.Sorted(maps.Keys(p.Env)) {
		c = c.WithEnv(k, p.Env[k])
	}
	initial := p.program.image
	if p.from != nil {
		initial = p.from.memory
	}
	memory, err := initial.reserve()
	if err != nil {
		p.Abort(err)
		return err
	}
	defer memory.release()
	p.parts = map[int]api.Module{}
	defer p.unload()
	allocate := experimental.MemoryAllocatorFunc(func(_, _ uint64) experimental.LinearMemory { return limitedMemory{memory, p} })
	ctx := context.WithValue(p.Context(), instanceKey{}, p)
	ctx = experimental.WithMemoryAllocator(ctx, allocate)
	ctx = p.withUsageRecording(ctx)
	code := p.program.compiled()
	module, err := p.program.runtime.InstantiateModule(ctx, code.module, c)
	if err != nil {
		return err
	}
	defer func() { _ = module.Close(p.Context()) }()
	if code.rest != nil {
		if err := p.instantiatePart(restKey, code.rest, module); err != nil {
			return err
		}
	}
	p.module = module
	p.watched.Store(module)
	if p.from != nil {
		return exitOf(p.resumeFromSnapshot(ctx))
	}
	_, err = module.ExportedFunction("_start").Call(ctx)
	return exitOf(err)
}

// limitedMemory is a memory that grows only within the limit of its machine.
type limitedMemory struct {
	experimental.LinearMemory
	instance *instance
}

func (l limitedMemory) Reallocate(size uint64) []byte {
	// The limit does not apply while the module is being set up or restored, because wazero cannot
	// do without that memory.
	p := l.instance
	withinLimit := p.UseMemory(int64(size))
	if !withinLimit && p.module != nil && p.from == nil {
		return nil
	}
	return l.LinearMemory.Reallocate(size)
}

// CheckMemory does nothing, because limitedMemory checks the limit at each growth.
func (*instance) CheckMemory(machine.MemoryLimits) {}

func exitOf(err error) error {
	switch exit, ok := errors.AsType[*sys.ExitError](err); {
	case !ok:
		return err
	case exit.ExitCode() != 0:
		return machine.ExitCode(exit.ExitCode())
	}
	return nil
}

// pollOneoff waits until a socket is ready or a timer ends. Only here do other processes run. A
// fork continues in wait, so the state of the call is in the fields poll and until.
func (p *instance) pollOneoff(arg []uint64) uint64 {
	p.Usage.Memory = len(p.memory())
	if p.usageAt != 0 {
		p.Usage.Goroutines = binary.LittleEndian.Uint64(p.bytes(p.usageAt, 8))
	}
	p.poll, p.until = [4]uint64(arg), -1
	if !p.wait() {
		panic(sys.NewExitError(0)) // wazero drops the stack, and nothing of the program runs again
	}
	return 0
}

// wait does the work of poll_oneoff. The layout of subscriptions and events is in the specification
// of WASI preview 1. p.until is when the first timer ends, or negative if that is not known yet. wait
// returns false if the process was killed.
func (p *instance) wait() bool {
	const subSize, eventSize = 48, 32
	const clock, fdRead = 0, 1 // types of subscriptions
	// These are offsets in a subscription, and in an event. Both begin with the user data.
	const subTypeAt, subFDAt, subTimeoutAt = 8, 16, 24
	const userDataSize, eventTypeAt = 8, 10
	in, out, count, foundAt := p.poll[0], p.poll[1], p.poll[2], p.poll[3]
	found := 0
	report := func(sub []byte) {
		e := p.bytes(out+uint64(found)*eventSize, eventSize)
		clear(e)
		copy(e[:userDataSize], sub[:userDataSize])
		e[eventTypeAt] = sub[subTypeAt]
		found++
	}
	scan := func() {
		subs := p.bytes(in, count*subSize)
		for ; len(subs) > 0; subs = subs[subSize:] {
			var ready bool
			if subType := subs[subTypeAt]; subType == clock {
				if p.until < 0 {
					p.until = p.TimerEnd(int64(binary.LittleEndian.Uint64(subs[subTimeoutAt:])))
				}
				ready = p.Now() >= p.until
			} else {
				fd := int32(binary.LittleEndian.Uint32(subs[subFDAt:]))
				ready = p.Ready(fd, subType == fdRead)
			}
			if ready {
				report(subs)
			}
		}
	}
	for scan(); found == 0; scan() {
		if !p.Pause(p.until) {
			return false
		}
	}
	// If the process has paused, the guest's copies of this state may be out of date.
	p.renewRandom()
	p.writeSchedulingState()
	p.put32(foundAt, found, 0)
	return true
}
