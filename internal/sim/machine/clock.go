package machine

import (
	"math/rand/v2"
	"time"
)

// A simulated Go program schedules its own goroutines. This file gives it the seed for that, called
// its pace, and decides how much virtual time its system calls and timers take. So each seed tries
// another timing. None of it applies to the coordinator (the process with Command.Controls), which
// runs the test and is not itself under test.

const (
	// minCallTime is the least time of a system call. Depending on its pace, a process needs up to twice
	// as long.
	minCallTime = 500 * time.Nanosecond
	// timerSlack is how late a timer may be, as on Linux. Timers that end within it are due together.
	timerSlack = 50 * time.Microsecond
)

// Pace returns the random number that determines the order of a process's goroutines, and the
// timing of its calls. Only World.SetSeed changes it. It is 0 only for the coordinator,
// whose order and timing must not depend on the seed.
func (p *Process) Pace() uint64 {
	if p.Controls {
		return 0
	}
	// The pace depends on the seed, on roughly when the process began, and on which process it is.
	when := p.world.seed ^ uint64(p.began/randomPeriod)<<32
	who := p.Machine.number ^ uint64(p.slot)<<48
	return max(1, rand.NewPCG(when, who).Uint64())
}

// CallTime returns the nanoseconds that a system call takes. Output to the terminal should take none.
func (p *Process) CallTime() int64 {
	if p.Controls {
		return 0
	}
	return int64(minCallTime) + int64(p.Pace()%uint64(minCallTime))
}

// Now returns the nanoseconds since World.Epoch.
func (p *Process) Now() int64 { return p.world.now }

// AdvanceTo moves the time forward while the process computes. Nothing else happens until it pauses.
func (p *Process) AdvanceTo(now int64) { p.world.now = max(p.world.now, now) }

// TimerEnd returns when a timer that is set now expires. It rounds up to a grid with steps of
// timerSlack, so a small change in the work of a process seldom changes when it wakes up. The pace
// shifts the grid of each process.
func (p *Process) TimerEnd(timeout int64) int64 {
	const forever = 1 << 62 // more could overflow
	end, pace := p.world.now+min(timeout, forever), p.Pace()
	if timeout == 0 || pace == 0 {
		return end
	}
	phase := int64(pace >> 32)
	intoStep := (end + phase) % int64(timerSlack)
	stepStart := end - intoStep
	return stepStart + int64(timerSlack) - 1
}
