package crew

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	testcoordv1 "peerlab.example/peerlab/proto/peerlab/testcoord/v1"
)

// This file shuts peers down, during a run and at its end, and reports those that ended badly. An
// attached peer, which has a gRPC stream to the coordinator, is asked over that stream. Any other
// program gets SIGTERM. An instance is a peer from one start to its end, and "the lock" is Crew.mu.

// killGrace is how long a process may run after SIGTERM. A cancelled command gets the same time.
const killGrace = 2 * time.Second

// endTimeout returns how long a peer may take to leave its group and end.
func (c *Crew) endTimeout() time.Duration { return time.Duration(c.scale) * 10 * time.Second }

// expectEnd records why a peer is about to exit, so that the exit is not reported as a crash.
// instance.endedBy lists the reasons. The caller holds the lock.
func (i *instance) expectEnd(why string) {
	if i.endedBy == "" && !isClosed(i.ended) {
		i.endedBy = why
		i.peer.Status = i.peer.status()
	}
}

// end shuts a peer down gracefully. why is "stop" if a step or a fault asks for that, and "end" at
// the end of the run. It returns an error if the peer failed or had to be killed.
func (c *Crew) end(i *instance, why string) error {
	c.endStalls(i)
	c.mu.Lock()
	i.expectEnd(why)
	i.stopAskedAt = c.Now()
	if why == "stop" && !i.Ended() {
		i.Stopping, i.To = i.stopAskedAt, i.stopAskedAt
		c.opt.Book.Write(record.Change{Life: new(i.Life)})
	}
	if i.State == record.Frozen {
		_ = c.setFrozen(i, false) // if this fails, the peer is killed below
	}
	session := i.session
	c.mu.Unlock()
	switch {
	case session != nil:
		return c.endAttached(i, session)
	case i.process == nil:
		c.markEnded(i)
		return nil
	}
	if why != "stop" { // nothing depends on a peer at the end of the run
		endProcess(i.process)
		<-i.ended
		return nil
	}
	_ = i.process.Signal(Terminate)
	if limit := max(c.endTimeout(), c.opt.StepTimeout); !closedWithin(i.process.Done(), limit) {
		err := &killedError{i.peer.Name, limit, c.Waits(i.peer.Name)}
		_ = i.process.Signal(Kill)
		<-i.process.Done()
		<-i.ended
		return err
	}
	<-i.ended
	// Many servers end with an error after SIGTERM, and some log "fatal error: …".
	// So the exit status must also be that of a panic.
	if kind := c.panicOf(i); kind != "" && panicStatus().MatchString(i.exitStatus()) {
		c.warn(record.Tolerated.At([]string{i.peer.Name}, "%s crashed after SIGTERM (%s); see its log", i.peer.Name, kind).About("stop"))
	}
	return nil
}

// panicStatus matches the status after a Go panic: 2, or an abort with GOTRACEBACK=crash.
var panicStatus = lazyRegexp(`^exit status (2|134)$|^signal: abort`)

// panicOf returns the kind of the panic with which a process has ended, or "".
func (c *Crew) panicOf(i *instance) record.FailureKind {
	if !mayHaveReported(i.exitStatus()) { // it has not failed, or had no time to print a panic
		return ""
	}
	return GoPanic(c.outputForKind(i.process), c.Names())
}

// killedError is returned for a program that had to be killed, because it did not end after SIGTERM.
type killedError struct {
	peer  string
	after time.Duration
	waits []string // see Crew.Waits
}

func (e *killedError) Error() string {
	return fmt.Sprintf("%s did not exit within %s after SIGTERM, and was killed; raise --step-timeout to wait longer",
		e.peer, e.after)
}

func (e *killedError) Unwrap() error {
	return &record.Verdict{Summary: e.Error(), Kind: didNotEnd, Details: e.waits}
}

// endAttached tells an attached peer to end.
func (c *Crew) endAttached(i *instance, s *session) error {
	s.send(&testcoordv1.AttachResponse{What: &testcoordv1.AttachResponse_End{End: &testcoordv1.End{}}})
	switch {
	case closedWithin(i.ended, c.endTimeout()):
		return c.failedAtEnd(i)
	case i.process == nil:
		c.markEnded(i)
		return &record.Verdict{Summary: fmt.Sprintf("%s did not exit within %s", i.peer.Name, c.endTimeout()), Kind: didNotEnd}
	}
	endProcess(i.process)
	<-i.ended
	summary := fmt.Sprintf("%s did not exit within %s, and was terminated", i.peer.Name, c.endTimeout())
	return &record.Verdict{Summary: summary, Kind: didNotEnd}
}

// markEnded records the end of a peer that was started by hand, and that the crew therefore cannot
// kill.
func (c *Crew) markEnded(i *instance) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.instanceEnded(i)
}

// endProcess asks a process to end, and kills it after killGrace. It may have ended already.
func endProcess(p Process) {
	_ = p.Signal(Terminate)
	if closedWithin(p.Done(), killGrace) {
		return
	}
	_ = p.Signal(Kill)
	<-p.Done()
}

// failedAtEnd returns an error if a peer has left as requested but its process failed. ReportDeaths
// reports a peer that died before the request.
func (c *Crew) failedAtEnd(i *instance) error {
	if status := i.exitStatus(); status != "" && i.endedBy != "" {
		msg := fmt.Sprintf("%s failed while it was leaving (%s): %s", i.peer.Name, i.endedBy, status)
		return &record.Verdict{Summary: msg, Kind: c.crashKind(i.process)}
	}
	return nil
}

// SkipGracefulShutdown makes Close kill the peers instead of shutting them down, unless the run has
// failed. Close calls beforeKill first.
func (c *Crew) SkipGracefulShutdown(beforeKill func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.beforeFinalKill = beforeKill
}

// endAbruptly kills a peer at the end of a run. The record must not take that for a fault.
func (c *Crew) endAbruptly(i *instance) {
	c.mu.Lock()
	i.expectEnd("end")
	c.mu.Unlock()
	_ = i.process.Signal(Kill) // fails if it has just ended
	<-i.ended
}

// awaitImminentCrash waits briefly for a server to exit if its last command has failed, and reports
// whether it did. A client often notices a crash before the coordinator does. If Close shut the
// server down at that moment, the crash would go unreported.
func (c *Crew) awaitImminentCrash(i *instance) bool {
	const noticedWithin = 500 * time.Millisecond
	c.mu.Lock()
	failed := i.peer.Err != ""
	c.mu.Unlock()
	return failed && i.process != nil && !c.opt.Program.Attaches() && closedWithin(i.ended, noticedWithin)
}

// Close ends all peers in parallel, and waits for all goroutines.
func (c *Crew) Close() {
	c.mu.Lock()
	c.closed = true
	instances, beforeKill := slices.Clone(c.instances), c.beforeFinalKill
	c.mu.Unlock()
	passed := c.opt.Book.Run().OK()
	abrupt := beforeKill != nil && passed
	if abrupt {
		beforeKill()
	}
	var ending sync.WaitGroup
	for _, i := range instances {
		switch {
		case !isClosed(i.ended) && abrupt && i.process != nil:
			ending.Go(func() { c.endAbruptly(i) })
		case !isClosed(i.ended):
			ending.Go(func() {
				if passed || !c.awaitImminentCrash(i) {
					i.endErr = c.end(i, "end")
				}
			})
		case i.process == nil: // it has ended, and the crew has no process to clean up
		case i.endedBy == "quit": // a command has ended it; the exit status was not checked yet
			i.endErr = c.failedAtEnd(i)
		default: // the stream was lost, but the process may still run
			ending.Go(func() { endProcess(i.process) })
		}
	}
	ending.Wait()
	c.group.Wait() // from here on, nothing changes the instances
	c.mu.Lock()
	c.endLogs()
	c.flushOmittedCount()
	c.mu.Unlock()
	failed := slices.DeleteFunc(instances, func(i *instance) bool { return i.endErr == nil })
	c.reportProblems(namesOf(failed), func(n int) (record.Verdict, time.Duration) {
		i := failed[n]
		return record.Verdict{Summary: i.endErr.Error(), Kind: KindOf(i.endErr), Details: c.tail(i.process)}, i.To
	})
	c.ReportDeaths() // of peers that died just before they were asked to end
	c.warnOfAllMissed()
	c.warnOfRaces()
}

// warnOfRaces records a warning if real peers have logged a data race. Only a simulation fails at the race itself.
func (c *Crew) warnOfRaces() {
	if s := c.opt.Book.Run().Settings; !s.Race || s.Mode != "" { // only a simulation has a mode
		return
	}
	racy := slices.DeleteFunc(slices.Clone(c.instances), func(i *instance) bool {
		return i.process == nil || !slices.Contains(i.process.Tail(math.MaxInt), "WARNING: DATA RACE")
	})
	if names := slices.Compact(slices.Sorted(slices.Values(namesOf(racy)))); len(names) > 0 {
		c.warn(record.Tolerated.At(names, "the log of %s reports a data race", shortList(names)).About("race"))
	}
}

func namesOf(instances []*instance) []string {
	return phrase.Each(instances, func(i *instance) string { return i.peer.Name })
}

// warnOfAllMissed warns about the peers that have lost events. The first FailuresShown of them get
// a warning each, and the others share one.
func (c *Crew) warnOfAllMissed() {
	lacking := slices.DeleteFunc(slices.Clone(c.Names()), func(name string) bool { return c.peer(name).Missed == 0 })
	shown := min(len(lacking), FailuresShown)
	for _, name := range lacking[:shown] {
		c.warnOfMissed(c.peer(name))
	}
	if others := lacking[shown:]; len(others) > 0 {
		c.warn(record.Incomplete.At(others, "events are also missing from %s", shortList(others)))
	}
}

// warnOfMissed records a warning for a peer whose events the record lacks.
func (c *Crew) warnOfMissed(p *peer) {
	at := []string{p.Name}
	switch {
	case p.dropped > 0: // counted is how many events fit within KeepEvents and keepBytes
		c.warn(record.Incomplete.At(at, "%s exceeded the event limit by %d (limit %d); raise --keep-events",
			p.Name, p.dropped, p.counted()))
	case p.lineEvents.neededBudget.refused > 0:
		c.warn(record.Incomplete.At(at, "the log lines of %s exceeded the event limit by %d; raise --keep-events",
			p.Name, p.lineEvents.neededBudget.refused))
	default:
		c.warn(record.Incomplete.At(at, "%d events of %s were lost on the way to the coordinator; emit fewer", p.Missed, p.Name))
	}
}

// ReportStart records why the peers did not start.
func (c *Crew) ReportStart(err error) {
	c.ReportDeaths()
	if ended, is := errors.AsType[endedError](err); is && ended.End == "died" {
		return // ReportDeaths has just reported it, with the kind of the crash
	}
	f, isVerdict := errors.AsType[*record.Verdict](err)
	if !isVerdict { // the machine has failed, so derive the kind from the text of the error
		f = &record.Verdict{Summary: err.Error(), Kind: Symptom(c.opt.Secrets.MaskForKind(err.Error()), c.Names())}
	}
	down := c.Select(c.Names(), func(s record.PeerStatus) bool { return s.Wanted && !s.Up })
	c.reportProblem(*f, c.Now(), down...)
}

// ReportDeaths records the peers that panicked or ended unexpectedly since the last call. It reports
// whether there were any.
func (c *Crew) ReportDeaths() bool {
	panicked := c.reportPanics()
	c.mu.Lock()
	deaths := c.deaths
	c.deaths = nil
	c.mu.Unlock()
	c.reportProblems(namesOf(deaths), func(n int) (record.Verdict, time.Duration) {
		i := deaths[n]
		return record.Verdict{Summary: c.subject(i.peer.Name) + " " + i.outcome, Kind: c.crashKind(i.process), Details: c.tail(i.process)}, i.To
	})
	return panicked || len(deaths) > 0
}
