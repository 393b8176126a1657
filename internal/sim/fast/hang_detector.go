package fast

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/seeded"
)

// checksPerStackSample is the number of checks without progress between two samples of the stacks.
// The second sample explains the hang. A sample stops all goroutines, so the number is scaled up
// for runs with many peers.
const checksPerStackSample = 8

// socketSamples is the number of samples, about a minute, after which a read from a real socket counts
// as endless. An idle HTTP connection has such a read.
const socketSamples = 15

// hangDetector notices when the virtual time of a run stops moving, and explains what blocks it.
// Virtual time moves only when all goroutines of the run are blocked. In a plain synctest bubble, a
// wait for a mutex or for real I/O does not count as blocked, so it stops the time, too.
//
// The detector never ends a run only because real time has passed, since a long computation or a
// busy computer looks the same as an endless loop. It does end a deadlock, that is, a hang in which
// no goroutine can run. endsSocketWaits makes one exception to this rule.
type hangDetector struct {
	checksPerSample int                 // checks between two samples of the stacks
	show            func(time.Duration) // gets the virtual time at each check
	onDeadlock      func(why string)    // ends the run
	// endsSocketWaits makes a long read from a real socket count as a deadlock. It is set if no
	// pool of workers supervises the run, whose timeout would otherwise end it.
	endsSocketWaits bool

	start  time.Time              // set by begin
	bubble atomic.Pointer[string] // the ID of the run's synctest bubble
	now    atomic.Int64           // the virtual time since start
	// changes counts the updates of the run's record. They count as progress, too, because starting
	// peers takes no virtual time.
	changes atomic.Int64

	// Only checkProgress uses these.
	last                  uint64 // the measure of progress at the latest check
	checksWithoutProgress int
	looksDeadlocked       bool   // the latest sample looked like a deadlock
	idleSamples           int    // samples in a row in which goroutines only waited for each other or for sockets
	why                   string // the explanation of the current hang, or ""
}

// begin is called inside the run, when it starts.
func (p *hangDetector) begin() {
	p.start = seeded.Now()
	seeded.Outside(func() { p.bubble.Store(new(bubbleID())) })
}

// noteTime is called inside the run. It publishes the virtual time for checkProgress.
func (p *hangDetector) noteTime() { p.now.Store(int64(seeded.Now().Sub(p.start))) }

// checkProgress is called periodically in real time; see sim.Output.Watch. It returns a number that
// grows while the run makes progress, and an explanation in case it does not.
func (p *hangDetector) checkProgress() (steps uint64, why sim.Hang) {
	p.show(time.Duration(p.now.Load()))
	steps = uint64(p.now.Load() + p.changes.Load()) //nolint:gosec // both are positive
	if steps != p.last {
		p.last, p.checksWithoutProgress = steps, 0
		p.looksDeadlocked, p.idleSamples, p.why = false, 0, ""
	}
	p.checksWithoutProgress++
	if p.checksWithoutProgress%p.checksPerSample == 0 {
		p.sample(command.AllStacks())
	}
	return steps, sim.Hang{Why: cmp.Or(p.why, sim.TimeStandsStill)}
}

const (
	blockedAdvice = "help: only the deterministic worker advances virtual time during such a wait; " +
		"call labtest.RunSeeded in go test, or use --fast without --no-build"
	busyAdvice = "help: if this loop waits for a timer or another goroutine, add a time.Sleep to it"
)

// sample examines the stacks of a run that makes no progress. After two samples in a row that look
// like a deadlock, it ends the run. Otherwise it explains the hang, from the second sample on.
func (p *hangDetector) sample(stacks string) {
	all := strings.Split(stacks, "\n\n")[1:] // the first is the caller
	bubble := ""                             // until the run begins
	if id := p.bubble.Load(); id != nil {
		bubble = *id
	}
	blockers, who := goroutinesBlockingTime(all, bubble)
	// The run is idle if nothing runs, and those that block the time only wait for each other or
	// for sockets. The deterministic runtime (seeded.Built) advances the time during such waits.
	idle := !seeded.Built && len(blockers) > 0 && !worksOutside.MatchString(stacks) &&
		!slices.ContainsFunc(all, isRunning.MatchString) && !slices.ContainsFunc(blockers, mayContinue)
	lookedDeadlocked := p.looksDeadlocked
	p.looksDeadlocked = idle && !slices.ContainsFunc(blockers, awaitsAnswer)
	if idle {
		p.idleSamples++
	} else {
		p.idleSamples = 0
	}
	explain := func(what, advice string) string {
		head := fmt.Sprintf("%s while %s %s", sim.TimeStandsStill, who, what)
		return strings.Join(slices.Concat([]string{head}, command.StackLines(blockers), []string{advice}), "\n")
	}
	deadlocked := p.looksDeadlocked && lookedDeadlocked
	stuckOnSocket := p.endsSocketWaits && p.idleSamples >= socketSamples
	switch {
	case deadlocked || stuckOnSocket:
		p.onDeadlock(explain("waits for a lock, a package's channel or a real socket", blockedAdvice))
	case p.checksWithoutProgress == p.checksPerSample: // the first sample explains nothing yet
	case seeded.Built || slices.ContainsFunc(blockers, isRunning.MatchString):
		p.why = explain("computes", busyAdvice)
	default:
		p.why = explain("waits", blockedAdvice)
	}
}

// These match the stack of a goroutine. A listener waits for a new connection or for any datagram,
// and not for an answer.
var (
	isRunning = regexp.MustCompile(`^goroutine \d+ \[(running|runnable|preempted|GC assist)`)
	waitsInGo = regexp.MustCompile(`^goroutine \d+ \[(sync\.|chan |select)`)
	waitsInIO = regexp.MustCompile(`^goroutine \d+ \[IO wait`)
	listens   = regexp.MustCompile(`\ninternal/poll\.\(\*FD\)\.(Accept|ReadFrom|ReadMsg)`)
)

// worksOutside matches a wait for a subprocess, as in a parallel test that builds a program while it holds a lock.
var worksOutside = regexp.MustCompile(`\nos\.\(\*Process\)\.Wait`)

// mayContinue reports whether a goroutine may continue without help from another one, for example
// after a subprocess has exited.
func mayContinue(stack string) bool {
	return !waitsInGo.MatchString(stack) && !listens.MatchString(stack) && !waitsInIO.MatchString(stack)
}

// awaitsAnswer reports whether a goroutine waits for a real connection, whose other end may only be slow.
func awaitsAnswer(stack string) bool {
	return waitsInIO.MatchString(stack) && !listens.MatchString(stack)
}

// goroutinesBlockingTime returns the stacks of the goroutines that keep the virtual time of a
// bubble from moving. who is the name of their peer, if that is known. With the deterministic
// runtime, the result is the one goroutine that is allowed to run. Otherwise it is those that
// synctest does not show as durably blocked.
func goroutinesBlockingTime(stacks []string, bubble string) (blockers []string, who string) {
	id, peer := seeded.Holder()
	for _, stack := range stacks {
		first, _, _ := strings.Cut(stack, "\n")
		holds := bubble != "" && bubbleIDOf(first) == bubble && !strings.Contains(first, "(durable)")
		if seeded.Built {
			holds = strings.HasPrefix(first, fmt.Sprintf("goroutine %d ", id))
		}
		if holds {
			blockers = append(blockers, stack)
		}
	}
	return blockers, cmp.Or(peer, "a goroutine")
}
