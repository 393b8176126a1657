package crew

import (
	"cmp"
	"context"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// This file records what is observed of a peer from outside: the lines of its log, and events about
// its connections. There are two modes. By default, the record keeps only an excerpt of each log,
// with its first and last lines. If the suite checks log lines, ExposeLogLines makes each of them
// an ordinary event. "The lock" is Crew.mu.

// LeftOutTraces is the key under which record.Run.LeftOut counts dropped "net_trace" events.
const LeftOutTraces = "connections and packets"

// logCapturingMachine wraps a Machine, and copies the log of its program into the record.
type logCapturingMachine struct {
	Machine
	crew     *Crew
	instance *instance
}

func (m logCapturingMachine) Exec(ctx context.Context, c Command) (Process, error) {
	m.crew.mu.Lock()
	runsPeerlab := c.File == ""
	m.instance.lines.Own = runsPeerlab
	m.crew.mu.Unlock()
	c.Log = m
	return m.Machine.Exec(ctx, c)
}

// Write never fails.
func (m logCapturingMachine) Write(b []byte) (int, error) {
	m.crew.mu.Lock()
	defer m.crew.mu.Unlock()
	if !isClosed(m.instance.ended) {
		m.crew.addLines(m.instance, m.instance.lines.Add(b))
	}
	return len(b), nil
}

// addLines records the events of some log lines. A line with a field "event" yields two: the line
// itself, followed by the event that it names. The caller holds the lock.
func (c *Crew) addLines(i *instance, lines []*eventv1.Event) {
	var written time.Duration // when the latest line was written, or 0 to use the time of reading
	for _, e := range lines {
		if line := e.GetLogLine(); line != nil && c.opt.Clocks != SimulatedClocks {
			wall := time.Now()
			written = i.lineTimes.written(line, i.From, wall.Sub(c.start), wall)
		}
		e.MonoNs = int64(written) // lets the record correct for lines that were read late
		c.capture(i, e, &i.peer.log)
	}
	if warning := i.lines.TruncationWarning(i.peer.Name); warning != nil {
		c.warn(*warning)
	}
}

// capture records an event that was observed outside a peer. Until ExposeLogLines is called, the
// excerpt limits such events, including log lines. It never limits the events that a line names in
// its field "event". The caller holds the lock.
func (c *Crew) capture(i *instance, e *eventv1.Event, excerpt *record.Excerpt) {
	e.Node, e.Time = i.peer.Name, cmp.Or(e.GetTime(), timestamppb.Now())
	if IsHandlerPanic(e) {
		c.recordHandlerPanic(i.peer, e)
	} else if c.logLinesExposed || event.FromLine(e) {
		c.storeEvent(i, e)
	} else if taken := (record.Event{At: c.Now(), Life: i.n, Event: e}); excerpt.Add(taken) {
		// The event belongs to the start of the excerpt. The others wait for endLogs.
		c.opt.Book.Write(record.Change{Event: &taken})
	}
}

// ExposeLogLines turns log lines into ordinary events, which expectations see and KeepEvents
// limits. Before that, only the record has them. earlier has the events that a simulation has
// already put into the record itself. The crew adds them to the events of their peers.
func (c *Crew) ExposeLogLines(earlier ...record.Event) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.logLinesExposed = true
	for _, e := range append(c.endLogs(), earlier...) {
		if p := c.peers[e.GetNode()]; p != nil {
			p.Events = append(p.Events, e)
		}
	}
}

// CaptureEvent records an event that the runner has seen at a peer.
func (c *Crew) CaptureEvent(e *eventv1.Event) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if p := c.peers[e.GetNode()]; p != nil && p.instance != nil && (!c.closed || IsHandlerPanic(e)) {
		c.capture(p.instance, e, &p.net)
	}
}

// PendingLines returns the latest lines of long logs, which reach the record only at the end of the run.
// It also returns how many lines before them were left out.
func (c *Crew) PendingLines() (lines []record.Event, omitted uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, name := range c.names {
		latest, n := c.peers[name].log.Pending()
		lines = append(lines, latest...)
		omitted += n
	}
	return lines, omitted
}

// LinesWith returns the log lines of all peers that contain a value.
func (c *Crew) LinesWith(value string) []record.Event {
	c.mu.Lock()
	defer c.mu.Unlock()
	var events []record.Event
	for _, name := range c.names {
		p := c.peers[name]
		events = append(events, p.log.Kept()...)
		events = append(events, p.Events...) // has the lines after ExposeLogLines
	}
	return record.LinesWith(events, value)
}

// endLogs completes the excerpts in the record, and returns their events. The caller holds the lock.
func (c *Crew) endLogs() (lines []record.Event) {
	for _, name := range c.names {
		lines = append(lines, c.peers[name].log.End(LeftOutLines, c.opt.Book.Write)...)
		lines = append(lines, c.peers[name].net.End(LeftOutTraces, c.opt.Book.Write)...)
	}
	return lines
}
