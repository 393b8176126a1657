package machine

import (
	"math/rand/v2"
	"time"
)

// The guest decides the order of its goroutines; see overlay/runtime/machine_order.go. This file
// gives it the seed for that, and lets system calls and timers take time. None of it applies to a
// process with Command.Controls, which is not under test.

const (
	// callLeast is the least time of a system call. Depending on its pace, a process needs up to twice
	// as long.
	callLeast = 500 * time.Nanosecond
	// slack is how late a timer may be, as on Linux. Timers that end within it are due together.
	slack = 50 * time.Microsecond
)

// pace returns the random number for the order and timing of a process. It is 0 if the seed must
// not change them.
func (p *Process) pace() uint64 {
	if p.Controls {
		return 0
	}
	return max(1, rand.NewPCG(p.world.seed^uint64(p.began/period)<<32, p.Machine.number^uint64(p.slot)<<48).Uint64())
}

// keepOrder is the host function "order". Its argument is where the program keeps its pace.
func (p *Process) keepOrder(arg []uint64) uint64 {
	p.paceAt = arg[0]
	p.tellStalls()
	return p.put(p.paceAt, p.pace())
}

// timed returns host functions that take virtual time. Output to the terminal takes none.
func timed(functions map[string]function) map[string]function {
	slower := map[string]function{}
	for name, f := range functions {
		writes, do := name == "fd_write", f.do
		f.do = func(p *Process, arg []uint64) uint64 {
			const stdout, stderr = 1, 2
			fd := arg[0]
			if pace := p.pace(); pace != 0 && (!writes || fd != stdout && fd != stderr) {
				p.world.now += int64(callLeast) + int64(pace%uint64(callLeast))
			}
			return do(p, arg)
		}
		slower[name] = f
	}
	return slower
}

// timerEnd returns the end of a timer that is set now. It rounds up to a step of slack, so a small
// change in the work of a process seldom changes when it wakes up.
func (p *Process) timerEnd(timeout int64) int64 {
	const forever = 1 << 62 // more could overflow
	end, pace := p.world.now+min(timeout, forever), p.pace()
	if timeout == 0 || pace == 0 {
		return end
	}
	phase := int64(pace >> 32)
	return end + int64(slack) - 1 - (end+phase)%int64(slack)
}
