package machine

// Signals, with the numbers of Linux.
const (
	sighup, sigint, sigquit, sigill, sigtrap, sigabrt, sigbus, sigfpe = 1, 2, 3, 4, 5, 6, 7, 8
	sigsegv, sigterm, sigcont, sigstop, sigsys                        = 11, 15, 18, 19, 31

	lastSignal = 64
)

// What a program does with a signal; it ignores the signal for any other value.
const byDefault, notify = 0, 1

// firstPID avoids low IDs such as 1, which programs may treat as special.
const firstPID = 100

// PID returns the ID that the program sees.
func (p *Process) PID() int32 { return firstPID + p.ID }

// Signal sends a signal, such as 15 for SIGTERM. Without a handler, it ends the program or is
// ignored, as for a Go program on Linux.
func (p *Process) Signal(s int32) {
	switch s {
	case sigstop:
		p.Freeze()
		return
	case sigcont:
		p.Thaw()
	}
	switch {
	case p.diesOf(s):
		p.kill(s)
	case p.wants[s] == notify:
		p.signals = append(p.signals, s)
		p.poke()
	}
}

func (p *Process) diesOf(s int32) bool {
	switch s {
	case sighup, sigint, sigquit, sigill, sigtrap, sigabrt, sigbus, sigfpe, sigsegv, sigterm, sigsys:
		return p.wants[s] == byDefault
	}
	return s == sigkill
}

// SendSignal sends a signal to a process on the same machine. Each process is alone in its group.
// If the signal is fatal to the sender, the engine must end it with KilledBy.
func (p *Process) SendSignal(pid, s int32) (fatal bool, errno Errno) {
	to := p
	if pid != 0 {
		to = p.world.Process(max(pid, -pid) - firstPID)
	}
	switch {
	case s > lastSignal:
		return false, EINVAL
	case to == nil || to.Machine != p.Machine:
		return false, ESRCH
	case to == p && p.diesOf(s):
		return true, 0
	case s != 0: // 0 only asks whether the process exists
		to.Signal(s)
	}
	return false, 0
}

// WantSignal notes what the program does with a signal: 0 is the default, 1 receives it, and 2 ignores it.
func (p *Process) WantSignal(s, how int32) { p.wants[s] = how }

// NextSignal returns the oldest signal that the program has not received, or 0.
func (p *Process) NextSignal() (s int32) {
	if len(p.signals) > 0 {
		s, p.signals = p.signals[0], p.signals[1:]
	}
	return s
}
