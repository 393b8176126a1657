package sim

import (
	"bytes"
	"cmp"
	"fmt"
	"regexp"
	"strings"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

// BrokenError is returned for a simulation that panicked, exited or stopped making progress.
type BrokenError struct {
	Seed uint64
	// Why describes the failure.
	Why string
	// Stacks has the stacks of the simulation's goroutines, if they are known.
	Stacks string
}

func (e *BrokenError) Error() string {
	return strings.TrimSuffix(fmt.Sprintf("the simulation aborted with seed %d: %s\n%s", e.Seed, e.Why, e.Stacks), "\n")
}

// Crashed reports whether the program has caused the failure, and not perhaps the machine.
func (e *BrokenError) Crashed() bool {
	return e.Why == dataRace || panicLine.MatchString(e.Why) && !strings.Contains(e.Why, "out of memory")
}

// Kind returns the kind of the failure, in a run with these peers.
func (e *BrokenError) Kind(peers []string) record.FailureKind {
	if e.Why == dataRace {
		return "data-race"
	}
	if strings.HasPrefix(e.Why, TimeStandsStill) { // programs rely on this spelling
		return "no-progress-a-peer-or-a-rule-is-in-an-endless-loop"
	}
	_, stacks, _ := strings.Cut(e.Stacks, e.Why) // a panic is followed by its stack
	return cmp.Or(crew.GoPanic(strings.Split(e.Why+stacks, "\n"), peers), crew.Symptom(e.Why, peers))
}

const (
	maxStacks  = 1 << 20  // bytes of stacks, which are long for large labs
	keptBefore = 64 << 10 // bytes of output before a panic
)

// Stderr receives the standard error of a guest. It keeps the report of a panic, and the end of the
// output before it. It is not safe for concurrent use.
type Stderr struct {
	text  []byte
	broke bool
}

// Write never fails.
func (s *Stderr) Write(b []byte) (int, error) {
	if s.broke {
		s.text = append(s.text, b[:min(len(b), max(0, maxStacks-len(s.text)))]...)
		return len(b), nil
	}
	known := len(s.text)
	s.text = append(s.text, b...)
	end := len(s.text)
	from := bytes.LastIndexByte(s.text[:known], '\n') + 1 // the last line may have arrived in pieces
	if at := panicLine.FindIndex(s.text[from:]); at != nil {
		s.broke, end = true, from+at[0]
	}
	if end > 2*keptBefore || s.broke {
		s.text = bytes.Clone(s.text[max(0, end-keptBefore):])
	}
	return len(b), nil
}

func (s *Stderr) String() string { return string(s.text) }

// panicLine matches the first line of Go's report of a panic, a fatal error or a data race.
var panicLine = regexp.MustCompile(`(?m)^((panic|fatal error): .*|` + raceLine + `)`)

// The race detector begins its report with raceLine. dataRace is BrokenError.Why for it.
const raceLine, dataRace = "WARNING: DATA RACE", "data race"

// RaceIn returns Ended.Stderr for the report of a data race in a process.
func RaceIn(process, report string) string {
	return raceLine + " in " + process + strings.TrimPrefix(report, raceLine)
}

// TimeStandsStill begins the explanation of a run that hangs with --fast.
const TimeStandsStill = "no progress: virtual time stands still"

// NoProgress returns the error for a run without progress. After its first line, why may have stacks.
func NoProgress(seed uint64, why string) *BrokenError {
	first, stacks, _ := strings.Cut(why, "\n")
	return &BrokenError{Seed: seed, Why: first, Stacks: stacks}
}

// broken returns the error for a guest that ended before its run was complete.
func broken(seed uint64, failed bool, stderr string) *BrokenError {
	e := &BrokenError{Seed: seed, Why: "it ended with exit code 0 before the run was complete", Stacks: stderr}
	if failed {
		e.Why = cmp.Or(strings.TrimSpace(panicLine.FindString(stderr)), "it ended before the run was complete")
	}
	if e.Why == raceLine { // earlier output would push the second stack out of a search's report
		e.Why, e.Stacks = dataRace, stderr[panicLine.FindStringIndex(stderr)[0]:]
	}
	return e
}
