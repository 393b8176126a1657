package wasi

import (
	"encoding/binary"

	"github.com/tetratelabs/wazero/sys"

	"peerlab.example/peerlab/internal/sim/goabi"
	"peerlab.example/peerlab/internal/sim/machine"
	"peerlab.example/peerlab/internal/sim/wasm"
)

// runtimeFunctions has the host functions through which the simulation controls time, randomness
// and scheduling in a guest, a simulated program with a modified Go runtime. With the first four,
// the guest says where it keeps variables that the host reads or writes. "control" carries the
// requests of the coordinator, the guest that runs the test (Process.Controls). A signature has a
// letter for each parameter: i for 32 bits, and I for 64.
var runtimeFunctions = map[string]hostFunction{
	"random":  {"ii", (*instance).registerRandom},
	"order":   {"i", (*instance).registerSchedulingState},
	"clock":   {"i", (*instance).registerClock},
	"usage":   {"i", (*instance).registerUsage},
	"weighed": {"I", (*instance).reportLiveHeap},
	"stall":   {"IIiiii", (*instance).stall},
	"control": {"iiiii", (*instance).control},

	"sync_delay":   {"ii", onFile((*instance).syncDelay)},
	"pending_sync": {"ii", onFile((*instance).pendingSync)},
	"sync_range":   {"iII", onFile((*instance).syncRange)},
}

// tick is the time in nanoseconds that passes when a program reads its clock. A program that reads
// it often also pauses; see machineClock in overlay/runtime/machine_order.go.
const tick = 50

func (p *instance) clockTimeGet(arg []uint64) uint64 {
	const realtime = 0
	clock, out := arg[0], arg[2]
	// The coordinator reads its clock for free, except during its start, because Go's runtime
	// cannot start at the time 0.
	if !p.Controls || !p.Begun() {
		p.AdvanceTo(p.Now() + tick)
	}
	p.lendClock()
	if clock == realtime {
		return p.put(out, uint64(p.Machine.WallClock()))
	}
	return p.put(out, uint64(p.Now()))
}

func (p *instance) registerClock(arg []uint64) uint64 {
	if !p.Controls { // the coordinator's clock must not advance when it is read
		p.clockAt = arg[0]
	}
	return 0
}

// lendClock writes the time into the guest's memory, so that the guest can read and advance it
// without a host call. Nothing else runs until it calls the host again.
func (p *instance) lendClock() {
	if p.clockAt != 0 {
		p.put(p.clockAt, uint64(p.Now()), tick, uint64(p.Machine.WallClock()-p.Now()))
	}
}

// takeClock ends lendClock, and adopts the time that the guest has reached. Host functions begin
// with it; see export.
func (p *instance) takeClock() {
	if p.clockAt != 0 {
		lent := p.bytes(p.clockAt, 8)
		p.AdvanceTo(int64(binary.LittleEndian.Uint64(lent)))
		clear(lent)
	}
}

func (p *instance) randomGet(arg []uint64) uint64 {
	buffer, size := arg[0], arg[1]
	if size == wasm.LoadSize { // buffer is the number of a function to compile; see wasm.Usage
		p.load(int(buffer))
	} else {
		p.Random(p.bytes(buffer, size))
	}
	return 0
}

func (p *instance) registerRandom(arg []uint64) uint64 {
	p.randomRegions = append(p.randomRegions, region{at: arg[0], size: arg[1]})
	return 0
}

// renewRandom replaces the random state in the guest's memory whenever the process has begun a new
// stream of random numbers, which happens as virtual time passes.
func (p *instance) renewRandom() {
	if p.Renew() {
		for _, r := range p.randomRegions {
			p.Random(p.bytes(r.at, r.size))
		}
	}
}

func (p *instance) registerSchedulingState(arg []uint64) uint64 {
	p.schedulingAt = arg[0]
	p.writeSchedulingState()
	return 0
}

// writeSchedulingState gives the guest its scheduling seed (machine.Process.Pace), the number of
// stalls that wait for a goroutine, and the delay of its disk.
func (p *instance) writeSchedulingState() {
	if p.schedulingAt != 0 {
		p.put(p.schedulingAt, p.Pace(), p.Stalls().Count, uint64(p.Machine.Disk.Delay))
	}
}

// stall implements the fault that pauses one goroutine. The guest calls it before a lock or a file
// operation, with its call stack, and learns for how long it must sleep there. visits says how
// often goroutines have come to that site, and call is an index of machine.StallCalls.
func (p *instance) stall(arg []uint64) uint64 {
	goroutine, visits, call, stack, count, out := arg[0], arg[1], arg[2], arg[3], arg[4], arg[5]
	pause := p.Visit(goroutine, p.siteOf(p.bytes(stack, 8*count)), visits, call)
	if pause > 0 {
		p.writeSchedulingState()
	}
	return p.put(out, uint64(pause))
}

func (p *instance) syncDelay(f *machine.File, arg []uint64) uint64 {
	out := arg[1]
	return p.put(out, uint64(p.SyncDelay(f)))
}

// siteCache has the stall sites of a program that are known so far. Copies of a process share it.
type siteCache struct {
	// table is the address of Go's table of functions in the guest's memory.
	table   int
	byCalls map[string]machine.StallSite
}

// siteOf returns the site for the return addresses of a goroutine.
func (p *instance) siteOf(returns memoryView) machine.StallSite {
	if p.sites == nil {
		p.sites = &siteCache{findFunctions(p.memory()), map[string]machine.StallSite{}}
	}
	at, ok := p.sites.byCalls[string(returns)]
	if !ok {
		table := functionsAt(p.memory(), p.sites.table)
		var lines []string
		for i := 0; i < len(returns); i += goabi.ReturnAddress {
			lines = append(lines, table.line(returns.u64(i)-1))
		}
		at = machine.NewSite(lines)
		p.sites.byCalls[string(returns)] = at
	}
	return at
}

func (p *instance) registerUsage(arg []uint64) uint64 {
	p.usageAt = arg[0]
	return 0
}

// beginHeapMeasurement runs in a temporary copy of a process that measures its heap. It ends the
// copy's poll with no events, and sets the flag that tells its runtime to collect the garbage.
func (p *instance) beginHeapMeasurement() {
	foundAt := p.poll[3] // the last parameter of poll_oneoff, for the number of events
	p.put32(foundAt, 0, 0)
	collectFlagAt := p.usageAt + 8 // after the count of goroutines
	p.put(collectFlagAt, 1)
}

// reportLiveHeap receives the size of the live heap from that copy, and ends it.
func (p *instance) reportLiveHeap(arg []uint64) uint64 {
	p.Usage.Heap = arg[0]
	panic(sys.NewExitError(0))
}

func (p *instance) control(arg []uint64) uint64 {
	op, name, args := int32(arg[0]), p.bytes(arg[1], arg[2]), p.bytes(arg[3], arg[4])
	return uint64(uint32(p.Control(op, string(name), string(args))))
}
