package machine

// Signals, with the numbers of Linux.
const (
	sighup, sigint, sigquit, sigill, sigtrap, sigabrt, sigbus, sigfpe = 1, 2, 3, 4, 5, 6, 7, 8
	sigkill, sigsegv, sigterm, sigchld, sigcont, sigstop, sigsys      = 9, 11, 15, 17, 18, 19, 31

	// LastSignal is the highest number of a signal.
	LastSignal = 64
)

// What a program does with a signal; it ignores the signal for any other value.
const byDefault, notify = 0, 1

// SignalInfo is a signal, and its cause as in siginfo_t.
type SignalInfo struct {
	Number, Code int32
	PID          int32  // of the sender, or of the child that has changed
	User         uint32 // of that process
	Status       int32  // the exit code of that child, or its signal
}

// Signal sends a signal, such as 15 for SIGTERM, to all processes in the tree of p: the one that
// Machine.Start has started, and its descendants. Without a handler, it ends a process or is
// ignored, as for a Go program on Linux.
func (p *Process) Signal(s int32) {
	p.terminated = p.terminated || s == sigterm
	for _, q := range p.Tree() {
		q.signal(SignalInfo{Number: s})
	}
}

func (p *Process) signal(info SignalInfo) {
	s := info.Number
	if s == sigcont && p.frozen && !p.ended {
		p.frozen = false
		p.scheduleResume()
		p.tellParent(ChildContinued, s)
	}
	switch {
	case p.ended || s == 0: // 0 only asks whether the process exists
	case s == sigstop:
		p.Suspend(s)
	case p.diesOf(s):
		p.Die(s)
	case p.signalActions[s] == notify:
		p.signals = append(p.signals, info)
		p.scheduleResume()
	}
}

func (p *Process) diesOf(s int32) bool {
	switch s {
	case sighup, sigint, sigquit, sigill, sigtrap, sigabrt, sigbus, sigfpe, sigsegv, sigterm, sigsys:
		return p.signalActions[s] == byDefault
	}
	return s == sigkill
}

// SendSignal is kill(2). fatal is true if the signal has killed the sender itself. The caller,
// which is running that program, must then end it with the exit code KilledBy(s).
func (p *Process) SendSignal(pid, s int32) (fatal bool, errno Errno) {
	if s < 0 || s > LastSignal {
		return false, EINVAL
	}
	errno = ESRCH
	for _, to := range p.Machine.Processes() {
		if p.selects(pid, to) {
			to.signal(SignalInfo{Number: s, PID: p.PID(), User: p.RealUser()})
			errno = 0
		}
	}
	return p.Dying(), errno
}

// Suspend stops one process because of a signal, until it gets SIGCONT.
func (p *Process) Suspend(signal int32) {
	if !p.frozen {
		p.frozen = true
		p.tellParent(ChildStopped, signal)
	}
}

// Suspended reports whether a running process will not continue after its next Pause.
func (p *Process) Suspended() bool { return p.frozen }

// WantSignal notes what the program does with a signal: 0 is the default, 1 receives it, and 2 ignores it.
func (p *Process) WantSignal(s, how int32) { p.signalActions[s] = how }

// NextSignal returns the oldest signal that the program has not received. Its Number is 0 if there is none.
func (p *Process) NextSignal() (s SignalInfo) {
	if len(p.signals) > 0 {
		s, p.signals = p.signals[0], p.signals[1:]
	}
	return s
}
