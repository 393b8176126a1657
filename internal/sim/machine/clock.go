package machine

import "encoding/binary"

// tick is the time in nanoseconds that passes when a program reads its clock. A program that reads
// it often also pauses; see machineClock in overlay/runtime/machine_order.go.
const tick = 50

func (p *Process) clockTimeGet(arg []uint64) uint64 {
	const realtime = 0
	clock, out := arg[0], arg[2]
	if !p.Controls || !p.waited { // Go's runtime does not start at the time 0
		p.world.now += tick
	}
	p.lendClock()
	t := p.world.now
	if clock == realtime {
		t = p.Machine.wallClock()
	}
	return p.put(out, uint64(t))
}

// keepClock is the host function "clock". Its argument is the address of lentClock in
// overlay/runtime/machine_clock.go.
func (p *Process) keepClock(arg []uint64) uint64 {
	if !p.Controls { // its reads take no time
		p.clockAt = arg[0]
	}
	return 0
}

// lendClock lets the program advance the time by itself. Nothing else runs until it calls the host again.
func (p *Process) lendClock() {
	if p.clockAt != 0 {
		p.put(p.clockAt, uint64(p.world.now), tick, uint64(p.Machine.wallClock()-p.world.now))
	}
}

// takeClock undoes lendClock. Host functions begin with it; see export.
func (p *Process) takeClock() {
	if p.clockAt != 0 {
		lent := p.bytes(p.clockAt, 8)
		p.world.now = max(p.world.now, int64(binary.LittleEndian.Uint64(lent)))
		clear(lent)
	}
}
