package host

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"runtime"
	"time"

	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/machine"
)

// replay is a complete run that can be opened at any moment. Each moment has machines of its own,
// so nothing that happens there changes the run. A run with unmodified programs has no copies, and so only
// the one moment that Host.rerun has opened.
type replay struct {
	text    bytes.Buffer  // the record, as the coordinator wrote it
	every   time.Duration // the virtual time between copies
	copies  []*runCopy    // in order; the last one is from the end of the steps
	current *runCopy      // the open moment, or nil
}

// maxReplayMachines limits the machines in the copies of a replay, because each needs about 30 MB.
const maxReplayMachines = 72

// keep copies a world if the latest copy is old enough, or if the steps are over.
func (r *replay) keep(l *simulatedLab, w *machine.World) {
	n := len(r.copies)
	if !l.over && n > 0 && w.Now() < r.copies[n-1].world.Now()+r.every {
		return
	}
	if n > 1 && (n+1)*(len(l.peers)+1) > maxReplayMachines { // keep every second one
		r.every *= 2
		for i := 1; i < n; i += 2 {
			r.copies[i].world.Close()
		}
		for i := range (n + 1) / 2 {
			r.copies[i] = r.copies[2*i]
		}
		clear(r.copies[(n+1)/2:])
		r.copies = r.copies[:(n+1)/2]
	}
	c := (&runCopy{lab: l, world: w, recordOffset: r.text.Len()}).copy()
	c.over = l.over
	r.copies = append(r.copies, c)
}

// close frees all machines of a replay, which may be nil.
func (r *replay) close() {
	if r == nil {
		return
	}
	for _, m := range append(r.copies, r.current) {
		if m != nil {
			m.world.Close()
		}
	}
}

// handleReplayRequest handles a task with a sim.ReplayRequest.
func (h *Host) handleReplayRequest(ctx context.Context, j *sim.Task, out io.Writer) *sim.TaskResult {
	if j.Spec != nil {
		return h.rerun(ctx, j, out)
	}
	some := h.kept.current // all worlds of a replay share their progress
	if len(h.kept.copies) > 0 {
		some = h.kept.copies[0]
	}
	if some == nil {
		return &sim.TaskResult{Err: notStarted}
	}
	defer reportProgress(out, some.world.Progress)()
	defer watchMemory(ctx, some.world)()
	return h.kept.handleRequest(j.Look, out)
}

const notStarted = "the peers did not start"

// rerun opens the moment of a sim.ReplayRequest by running its spec from the start.
func (h *Host) rerun(ctx context.Context, j *sim.Task, out io.Writer) *sim.TaskResult {
	l, err := h.newLab(ctx, j, out)
	if err != nil {
		return &sim.TaskResult{Err: err.Error()}
	}
	h.kept.close()
	runtime.LockOSThread() // for all later looks; see package traced
	m := &runCopy{lab: l}
	l.record = &m.text
	m.world = h.begin(ctx, l, j.Spec)
	h.kept = &replay{current: m}
	defer reportProgress(out, m.world.Progress)()
	defer watchMemory(ctx, m.world)()
	for w := m.world; !l.begun; {
		if w.Process(coordinatorID) == nil || !w.Run(w.Now()+runStep) {
			return &sim.TaskResult{Err: cmp.Or(w.Err(), errors.New(notStarted)).Error()}
		}
	}
	h.continueWithSuite(m.world, l, j.Spec)
	l.record = &m.text
	return h.kept.handleRequest(&sim.ReplayRequest{Until: j.Look.At[0]}, out)
}

// handleRequest handles a sim.ReplayRequest, and writes the record up to the open moment.
func (r *replay) handleRequest(l *sim.ReplayRequest, out io.Writer) *sim.TaskResult {
	seen := &sim.ReplayResult{}
	if n := len(r.copies); n > 0 && r.copies[n-1].over {
		last := r.copies[n-1].world
		seen.End = last.Epoch.Add(last.Now())
	}
	if len(l.At) > 0 && l.Line != "" {
		walk := r.copies[0].copy()
		defer walk.world.Close()
		for _, t := range l.At {
			walk.runUntil(t)
			m := walk.copy()
			seen.Answers = append(seen.Answers, m.ask(l.Line, l.Wait))
			m.world.Close()
			if err := m.world.Err(); err != nil {
				return &sim.TaskResult{Err: err.Error()}
			}
		}
		return &sim.TaskResult{Seen: seen}
	}
	if len(l.At) > 0 {
		if r.current != nil {
			r.current.world.Close()
		}
		r.current = r.at(l.At[0])
	}
	r.current.runUntil(l.Until)
	if l.Wait > 0 {
		seen.Answers = [][]byte{r.current.ask(l.Line, l.Wait)}
	}
	if err := r.current.world.Err(); err != nil {
		return &sim.TaskResult{Err: err.Error()}
	}
	seen.Now = r.current.world.Epoch.Add(r.current.world.Now())
	_, _ = out.Write(r.text.Bytes()[:r.current.recordOffset])
	_, _ = out.Write(r.current.text.Bytes())
	return &sim.TaskResult{Seen: seen}
}

// at returns a new moment at a time of the run. It runs there from the latest copy before that
// time.
func (r *replay) at(t time.Time) *runCopy {
	from := r.copies[0]
	for _, c := range r.copies {
		if !c.world.Epoch.Add(c.world.Now()).After(t) {
			from = c
		}
	}
	m := from.copy()
	m.runUntil(t)
	return m
}

// runCopy is a copy of all machines at some moment of a run. It can continue, and a change there
// does not affect the original run.
type runCopy struct {
	lab          *simulatedLab
	world        *machine.World
	over         bool         // whether it is from the end of the steps
	recordOffset int          // the length of replay.text when the copy was made
	text         bytes.Buffer // the record since then
}

// copy returns an independent copy of a moment.
func (m *runCopy) copy() *runCopy {
	n, l := &runCopy{recordOffset: m.recordOffset}, *m.lab
	l.stderr, l.early, l.kept, l.record = sim.Stderr{}, bytes.Buffer{}, nil, &n.text
	l.trace, l.processTable = m.lab.trace.clone(), m.lab.processTable.clone()
	n.lab, n.world = &l, l.fork(m.world)
	n.text.Write(m.text.Bytes())
	return n
}

// runUntil lets the machines run until a time. At the end of the steps, the coordinator waits forever.
func (m *runCopy) runUntil(t time.Time) {
	for until := t.Sub(m.world.Epoch); m.world.Now() < until && m.world.Run(until); {
	}
}

// ask runs a line of a suite, or goes on with the latest one if it is empty. limit is how far the
// time may go on. ask returns nil if the line has not ended.
func (m *runCopy) ask(line string, limit time.Duration) []byte {
	c, end := m.world.Process(coordinatorID), m.world.Now()+limit
	if c == nil {
		text, _ := json.Marshal(sim.Answered{Err: "the run has ended"}) // cannot fail
		return text
	}
	if line != "" {
		m.lab.answer = ""
		c.Machine.Disk.WriteFile(sim.QuestionFile, []byte(line))
		c.Signal(sim.Question)
	}
	for m.lab.answer == "" {
		if m.world.Now() >= end || !m.world.Run(end) {
			return nil
		}
	}
	return []byte(m.lab.answer)
}
