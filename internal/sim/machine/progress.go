package machine

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// This file detects a simulated program in an endless loop. Only one process runs at a time, and
// nothing preempts it, so such a loop stops the whole world. Another goroutine notices that no
// process has made progress for a while, and samples the stack of the one that runs.

// progressMonitor lets other goroutines see whether a world and its forks make progress. Only one of these
// worlds runs at a time.
type progressMonitor struct {
	steps   atomic.Uint64
	seen    atomic.Uint64                  // the value of steps at the latest call of Progress
	running atomic.Pointer[runningProcess] // nil if no process runs
}

// runningProcess describes the process that runs now.
type runningProcess struct {
	name      string // of its machine
	instance  Instance
	allowance MemoryLimits // for World.CheckMemory, which also runs in another goroutine
	// calls is the latest sample of its stack. Only Progress uses it.
	calls []string
}

// begin counts as progress, and notes that a process runs from now on.
func (s *progressMonitor) begin(p *Process) {
	s.steps.Add(1)
	s.running.Store(&runningProcess{name: p.Machine.Name, instance: p.instance, allowance: p.allowance()})
}

func (s *progressMonitor) end() { s.running.Store(nil) }

// NoteProgress tells Progress that the running process has spent virtual time, and so will pause.
// That can take many steps, and a program may compute for long before each.
func (p *Process) NoteProgress() { p.world.progress.steps.Add(1) }

// Unwatched calls f, which does work of the simulation itself, such as compiling. Meanwhile, the
// process does not count as running, so a slow f is not taken for an endless loop.
func (p *Process) Unwatched(f func()) {
	p.world.progress.end()
	defer p.world.progress.begin(p)
	f()
}

// Stackless is an Instance whose stack is unknown.
type Stackless interface {
	// Computing names the program that has been computing for long, and a place in its code, or "".
	// Another goroutine calls it, at any time.
	Computing() (program, place string)
	// Waits names the program, and describes each of its threads. The process must not be running.
	Waits() (program string, threads []ThreadWait)
}

// Loop describes a program that may be in an endless loop.
type Loop struct {
	// Why is the message. Its later lines show the stack of the loop, if that can be read.
	Why string
	// Program is set only for a Stackless instance.
	Machine, Program string
}

// Progress returns how often processes have begun to run or called NoteProgress. If that number
// stays the same for long while a process runs, its program is in an endless loop. Such a loop stops
// the virtual time, and only the end of the worker interrupts it.
//
// loop describes the running process, in case the caller decides that it hangs. It is zero if no
// process runs.
func (w *World) Progress() (steps uint64, loop Loop) {
	steps = w.progress.steps.Load()
	noProgress := w.progress.seen.Swap(steps) == steps
	r := w.progress.running.Load()
	if r == nil {
		return steps, loop
	}
	const text = "%s is in an endless loop: %s neither waits for anything nor ends"
	if s, is := r.instance.(Stackless); is {
		program, place := s.Computing()
		why := fmt.Sprintf(text, r.name, program)
		if place != "" {
			why += "\nIt makes no system calls, and was last seen at " + phrase.Clean(phrase.Shorten(place)) + "."
		}
		return steps, Loop{Why: why, Machine: r.name, Program: program}
	}
	why := fmt.Sprintf(text, r.name, "it")
	if noProgress {
		r.sampleStack()
	}
	if r.calls != nil {
		why += "\nThe loop is at one of these lines, or in a function that the first one calls:\n" + strings.Join(r.calls, "\n")
	}
	return steps, Loop{Why: why, Machine: r.name}
}

// lowLevel matches the calls between a program and the kernel.
var lowLevel = regexp.MustCompile(`^(runtime\.|syscall\.|internal/)`)

// sampleStack notes the innermost calls above Go's runtime. It keeps the earlier ones if there are none, as
// during garbage collection.
func (r *runningProcess) sampleStack() {
	const most = 20 // enough to get through a library for logging
	calls := strings.Split(r.instance.Stack(), "\n")
	first := slices.IndexFunc(calls, func(call string) bool { return call != "" && !lowLevel.MatchString(call) })
	if first >= 0 {
		r.calls = calls[first:min(first+most, len(calls))]
	}
}
