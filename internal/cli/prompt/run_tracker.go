package prompt

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/record"
)

// runTracker follows the members, messages and faults of a run. The prompt text needs the active
// faults. The command "save", which turns the typed lines into a test suite, needs what the peers
// have observed between two lines: mark sets a baseline, and expectationsSinceMark describes the
// changes since then.
//
// It reads each event only once, so that a long session does not get slower. It is safe for
// concurrent use.
type runTracker struct {
	mu         sync.Mutex // guards all below
	eventsRead int        // the number of events so far
	members    map[peerLife]record.Members
	faults     []record.Event // the events about faults

	marked time.Duration // the time of the last call of mark
	// counts has the member counts of each peer at that time.
	counts map[string]memberCounts
	// messages has the peers that have received each message since then. Its key is the text of an
	// expectation, such as "event message from=alice text=hi".
	messages map[string][]string
}

// peerLife identifies one process of a peer. life is 0 for the first, and grows with each restart.
type peerLife struct {
	peer string
	life int
}

// memberCounts are the numbers of members that a peer believes alive and lost.
type memberCounts struct{ alive, lost int }

// maxMessageExpectations limits how many messages a saved suite waits for before one line.
const maxMessageExpectations = 5

// reset discards the state, because a replay has jumped to another time.
func (s *runTracker) reset() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.members = nil
}

// catchUp reads the new events, and returns the running processes. The caller holds mu.
func (s *runTracker) catchUp(run *record.Run) (running []peerLife) {
	if s.members == nil {
		s.eventsRead, s.members, s.faults = 0, map[peerLife]record.Members{}, nil
		s.messages = map[string][]string{}
	}
	for ; s.eventsRead < len(run.Events); s.eventsRead++ {
		s.addEvent(run.Events[s.eventsRead])
	}
	lives := map[string]int{}
	for _, l := range run.Lives {
		if !l.Ended() {
			running = append(running, peerLife{l.Peer, lives[l.Peer]})
		}
		lives[l.Peer]++
	}
	return running
}

func (s *runTracker) addEvent(e record.Event) {
	at := peerLife{e.GetNode(), e.Life}
	if s.members[at] == nil {
		s.members[at] = record.Members{}
	}
	s.members[at].Take(e)
	if e.GetFault() != nil {
		s.faults = append(s.faults, e)
	}
	if m := e.GetMessage(); m != nil && !isTraced(e) {
		what := fmt.Sprintf("event message from=%s text=%s", m.GetFrom(), command.Quote(m.GetText()))
		receivers := s.messages[what]
		hasRoom := receivers != nil || len(s.messages) < maxMessageExpectations
		if hasRoom && !slices.Contains(receivers, at.peer) {
			s.messages[what] = append(receivers, at.peer)
		}
	}
}

func (s *runTracker) count(at peerLife) memberCounts {
	return memberCounts{s.members[at].Count(app.Alive), s.members[at].Count(app.Lost)}
}

// onlyFaults returns a copy of the run with only its fault events, in which the active faults are
// cheap to find.
func (s *runTracker) onlyFaults(run *record.Run) *record.Run {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.catchUp(run)
	return &record.Run{Peers: run.Peers, Lives: run.Lives, Events: s.faults}
}

// mark records the current state as the baseline for expectationsSinceMark.
func (s *runTracker) mark(run *record.Run) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.marked, s.counts = run.Duration, map[string]memberCounts{}
	for _, at := range s.catchUp(run) {
		s.counts[at.peer] = s.count(at)
	}
	clear(s.messages)
}

// noNextLine is passed to expectationsSinceMark if no typed line follows the expectations.
const noNextLine = ""

// expectationsSinceMark returns "expect" lines for the membership changes and messages that peers
// have seen since mark. A saved suite needs them before its next line, because it does not pause
// between lines as a person does. If next, that line, is itself an expectation, the messages are
// left out.
func (s *runTracker) expectationsSinceMark(run *record.Run, next string) (lines []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	// The timeout is 1.5 times the time since mark, plus five seconds.
	within := fmt.Sprintf("within %ds ", int((run.Duration-s.marked).Seconds()*1.5)+5)
	same := map[string][]string{} // the peers with the same expectation
	for _, at := range s.catchUp(run) {
		before, now := s.counts[at.peer], s.count(at)
		what := fmt.Sprintf("members alive = %d", now.alive)
		if now.lost > 0 && now.lost != before.lost {
			what = fmt.Sprintf("members lost = %d", now.lost) // suspicions do not change this number
		} else if now.alive == 0 || now.alive == before.alive {
			continue
		}
		same[within+what] = append(same[within+what], at.peer)
	}
	if !strings.HasPrefix(next, "expect") {
		maps.Copy(same, s.messages)
	}
	for _, what := range slices.Sorted(maps.Keys(same)) {
		peers := slices.Sorted(slices.Values(same[what]))
		lines = append(lines, "expect "+strings.Join(peers, ",")+" "+what)
	}
	return lines
}
