package sim

import (
	"bytes"
	"cmp"
	"fmt"
	"regexp"
	"strings"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/system/ulimit"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

// This file explains why a simulation ended before its suite did. A simulation runs in a worker
// process, and the programs under test are called its guests. The evidence is their standard error,
// or the worker's report of a hang.

// AbortError is returned for a simulation that panicked, exited or stopped making progress.
type AbortError struct {
	Seed  uint64
	Cause Cause
	// Why describes the failure.
	Why string
	// Stacks has the stacks of the simulation's goroutines, if they are known.
	Stacks string

	hang Hang
}

func (e *AbortError) Error() string {
	return strings.TrimSuffix(fmt.Sprintf("the simulation aborted with seed %d: %s\n%s", e.Seed, e.Why, e.Stacks), "\n")
}

// Cause is why a simulation has aborted.
type Cause int

// The causes of an abort.
const (
	Panic Cause = iota // or a fatal error of Go's runtime
	OutOfMemory
	DataRace
	Exited        // the exit code is not 0, but Go has not reported a panic
	ExitedCleanly // the exit code is 0
	Standstill    // virtual time has stopped in a run with all peers in one process
	EndlessLoop   // a program on a simulated machine never pauses
	Unresponsive  // the worker hangs, and has not said why
	Sanitizer     // AddressSanitizer or ThreadSanitizer has found a bug
)

// Crashed reports whether the program under test is surely to blame. The other causes, such as a
// lack of memory, may be due to the computer that runs the simulation.
func (e *AbortError) Crashed() bool {
	return e.Cause == Panic || e.Cause == DataRace || e.Cause == Sanitizer
}

// Kind returns the kind of the failure, in a run with these peers. Users' scripts rely on these
// spellings, so they do not follow the messages.
func (e *AbortError) Kind(peers []string) record.FailureKind {
	switch e.Cause {
	case DataRace:
		return "data-race"
	case Sanitizer:
		return crew.Symptom(e.Why, peers)
	case Exited:
		return "it-ended-before-the-run-was-complete"
	case ExitedCleanly:
		return "it-ended-with-exit-code-before-the-run-was-complete"
	case Standstill:
		return "no-progress-a-peer-or-a-rule-is-in-an-endless-loop"
	case Unresponsive:
		return "no-progress-a-program-may-be-in-an-endless-loop"
	case EndlessLoop:
		// Symptom derives the kind from this text, so it must not change, although it reads badly.
		const words = "%s is in an endless loop %s neither waits for anything nor ends"
		return crew.Symptom(fmt.Sprintf(words, e.hang.Machine, cmp.Or(e.hang.Program, "it")), peers)
	default: // Why is the program's own message, and is followed by its stack
		_, stacks, _ := strings.Cut(e.Stacks, e.Why)
		report := strings.Split(e.Why+stacks, "\n")
		return cmp.Or(crew.GoPanic(report, peers), crew.Symptom(e.Why, peers))
	}
}

const (
	maxStacks  = 1 << 20  // bytes of stacks, which are long for large labs
	keptBefore = 64 << 10 // bytes of output before a panic
)

// Stderr receives the standard error of a guest. It keeps the report of a panic, and the end of the
// output before it. It is not safe for concurrent use.
type Stderr struct {
	text []byte
	// crashed is set once the first line of a panic, fatal error or data race has arrived.
	crashed bool
}

// Write never fails.
func (s *Stderr) Write(b []byte) (int, error) {
	if s.crashed {
		room := max(0, maxStacks-len(s.text))
		s.text = append(s.text, b[:min(len(b), room)]...)
		return len(b), nil
	}
	lineStart := bytes.LastIndexByte(s.text, '\n') + 1 // the last line may have arrived in pieces
	s.text = append(s.text, b...)
	outputEnd := len(s.text) // where the ordinary output ends, and a report may begin
	if match := panicLine.FindIndex(s.text[lineStart:]); match != nil {
		s.crashed, outputEnd = true, lineStart+match[0]
	}
	// Drop old output, but only once it has twice the size to keep, so that few writes have to copy.
	if outputEnd > 2*keptBefore || s.crashed {
		s.text = bytes.Clone(s.text[max(0, outputEnd-keptBefore):])
	}
	return len(b), nil
}

func (s *Stderr) String() string { return string(s.text) }

// panicLine matches the first line of Go's report of a panic, a fatal error or a data race.
var panicLine = regexp.MustCompile(`(?m)^((panic|fatal error): .*|` + raceLine + `)`)

// The race detector begins its report with raceLine.
const raceLine = "WARNING: DATA RACE"

// RaceIn adds the name of a process to the first line of the race detector's report. The host
// ends the run, and reports the result as the run's standard error.
func RaceIn(process, report string) string {
	return raceLine + " in " + process + strings.TrimPrefix(report, raceLine)
}

// TimeStandsStill begins the explanation of a run that hangs with --fast.
const TimeStandsStill = "no progress: virtual time stands still"

// Hang says why a run makes no progress.
type Hang struct {
	// Why may have stacks after its first line. It is empty if nothing is wrong, or nothing is known.
	Why string
	// Machine is set if a program on it is in an endless loop. Program names that program if its
	// stack is unknown.
	Machine, Program string
}

// NoProgress returns the error for a run without progress.
func NoProgress(seed uint64, s Hang) *AbortError {
	e := &AbortError{Seed: seed, Cause: Standstill, hang: s}
	e.Why, e.Stacks, _ = strings.Cut(s.Why, "\n")
	switch {
	case s.Why == "":
		e.Cause, e.Why = Unresponsive, "no progress: a program may be in an endless loop"
	case s.Machine != "":
		e.Cause = EndlessLoop
	}
	return e
}

// abortErrorOf returns the error for a guest that ended before its run was complete. failed is set
// unless it exited with code 0.
func abortErrorOf(seed uint64, failed bool, stderr string) *AbortError {
	e := &AbortError{Seed: seed, Cause: Panic, Why: strings.TrimSpace(panicLine.FindString(stderr)), Stacks: stderr}
	switch {
	case !failed:
		e.Cause, e.Why = ExitedCleanly, "it ended with exit code 0 before the run was complete"
	case e.Why == "":
		e.Cause, e.Why = Exited, "it ended before the run was complete"
	// Drop the output before the race. A search over seeds prints only the beginning of Stacks, and
	// would cut off the second stack of the race.
	case e.Why == raceLine:
		reportStart := panicLine.FindStringIndex(stderr)[0]
		e.Cause, e.Why, e.Stacks = DataRace, "data race", stderr[reportStart:]
	case strings.Contains(e.Why, "out of memory"):
		e.Cause = OutOfMemory
	}
	// The abort remains a failure of the seed, because a leak in the program can also reach a limit.
	if err := limitErrorIn(stderr); err != nil {
		e.Stacks = err.Error() + "\n" + e.Stacks
	}
	return e
}

// These match what Go's runtime prints before it exits for lack of a thread, or of memory.
var (
	noThreadLine = regexp.MustCompile(`(?m)^runtime(: failed to create new OS thread|/cgo: pthread_create failed)`)
	noMemoryLine = regexp.MustCompile(`(?m)^fatal error: (runtime: )?(out of memory|cannot allocate memory|failed to reserve)`)
)

// limitErrorIn returns an error if the output of a crashed worker shows that it has reached a
// ulimit.
func limitErrorIn(stderr string) error {
	noThread := noThreadLine.MatchString(stderr)
	limitsAddresses := ulimit.AddressSpace() != ulimit.None
	switch {
	case noThread && limitsAddresses: // C needs addresses for each thread's stack
		return fmt.Errorf("the simulation cannot start a thread; %s, or %s", ulimit.RaiseAddressSpace, ulimit.RaiseProcesses)
	case noThread:
		return fmt.Errorf("the simulation cannot start a thread; %s", ulimit.RaiseProcesses)
	case limitsAddresses && noMemoryLine.MatchString(stderr):
		return fmt.Errorf("the simulation is out of memory; %s", ulimit.RaiseAddressSpace)
	}
	return nil
}
