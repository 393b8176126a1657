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

// replay lets a user visit any moment of a finished run. While the run goes on, keep saves copies
// of all its machines at intervals. To open a moment means to copy the latest saved copy before it,
// and to run that forward, so nothing that the user does there changes the run. Unmodified programs
// cannot be copied. With them, copies is empty, and Host.rerun reaches each moment by running the
// seed again.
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
	count := len(r.copies)
	hasRecentCopy := count > 0 && w.Now() < r.copies[count-1].world.Now()+r.every
	if hasRecentCopy && !l.over {
		return
	}
	machinesPerCopy := len(l.peers) + 1 // with the coordinator's
	if count > 1 && (count+1)*machinesPerCopy > maxReplayMachines {
		r.thinOut()
	}
	c := (&runCopy{lab: l, world: w, recordOffset: r.text.Len()}).copy()
	c.over = l.over
	r.copies = append(r.copies, c)
}

// thinOut drops every second copy, and doubles the interval between copies.
func (r *replay) thinOut() {
	r.every *= 2
	for i := 1; i < len(r.copies); i += 2 {
		r.copies[i].world.Close()
	}
	kept := (len(r.copies) + 1) / 2
	for i := range kept {
		r.copies[i] = r.copies[2*i]
	}
	clear(r.copies[kept:])
	r.copies = r.copies[:kept]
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
func (h *Host) handleReplayRequest(ctx context.Context, task *sim.Task, out io.Writer) *sim.TaskResult {
	if task.Spec != nil { // the worker has no copies of this run, as with unmodified programs
		return h.rerun(ctx, task, out)
	}
	// All worlds of a replay share their progress counter, so any of them can be watched.
	anyCopy := h.kept.current
	if len(h.kept.copies) > 0 {
		anyCopy = h.kept.copies[0]
	}
	if anyCopy == nil {
		return &sim.TaskResult{Err: notStarted}
	}
	defer reportProgress(out, anyCopy.world.Progress)()
	defer watchMemory(ctx, anyCopy.world)()
	return h.kept.handleRequest(task.Look, out)
}

const notStarted = "the peers did not start"

// rerun opens the moment of a sim.ReplayRequest by running its spec from the start.
func (h *Host) rerun(ctx context.Context, task *sim.Task, out io.Writer) *sim.TaskResult {
	l, err := h.newLab(ctx, task, out)
	if err != nil {
		return &sim.TaskResult{Err: err.Error()}
	}
	h.kept.close()
	// Unmodified programs run under ptrace, so this and all later requests must use the same
	// thread.
	runtime.LockOSThread()
	moment := &runCopy{lab: l}
	l.record = &moment.text
	moment.world = h.begin(ctx, l, task.Spec)
	h.kept = &replay{current: moment}
	defer reportProgress(out, moment.world.Progress)()
	defer watchMemory(ctx, moment.world)()
	for w := moment.world; !l.begun; {
		if w.Process(coordinatorID) == nil || !w.Run(w.Now()+runStep) {
			return &sim.TaskResult{Err: cmp.Or(w.Err(), errors.New(notStarted)).Error()}
		}
	}
	h.continueWithSuite(moment.world, l, task.Spec)
	l.record = &moment.text // again, because begin may have redirected it
	return h.kept.handleRequest(&sim.ReplayRequest{Until: task.Look.At[0]}, out)
}

// handleRequest handles a sim.ReplayRequest, and writes the record up to the open moment. A request
// with both At and Line runs that line of a suite at each of those times, and writes no record. Any
// other request has up to three steps: At opens a new moment, Until runs the open moment forward,
// and Wait lets it run Line.
func (r *replay) handleRequest(req *sim.ReplayRequest, out io.Writer) *sim.TaskResult {
	result := &sim.ReplayResult{}
	if n := len(r.copies); n > 0 && r.copies[n-1].over {
		last := r.copies[n-1].world
		result.End = last.Epoch.Add(last.Now())
	}
	// One copy walks through the run, and the line runs in a throwaway copy of it at each time.
	if len(req.At) > 0 && req.Line != "" {
		walk := r.copies[0].copy()
		defer walk.world.Close()
		for _, t := range req.At {
			walk.runUntil(t)
			moment := walk.copy()
			result.Answers = append(result.Answers, moment.ask(req.Line, req.Wait))
			moment.world.Close()
			if err := moment.world.Err(); err != nil {
				return &sim.TaskResult{Err: err.Error()}
			}
		}
		return &sim.TaskResult{Seen: result}
	}
	if len(req.At) > 0 {
		if r.current != nil {
			r.current.world.Close()
		}
		r.current = r.at(req.At[0])
	}
	r.current.runUntil(req.Until)
	if req.Wait > 0 {
		result.Answers = [][]byte{r.current.ask(req.Line, req.Wait)}
	}
	if err := r.current.world.Err(); err != nil {
		return &sim.TaskResult{Err: err.Error()}
	}
	result.Now = r.current.world.Epoch.Add(r.current.world.Now())
	_, _ = out.Write(r.text.Bytes()[:r.current.recordOffset])
	_, _ = out.Write(r.current.text.Bytes())
	return &sim.TaskResult{Seen: result}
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

// runCopy is a moment of a run: a copy of its world (all machines) and of the host's state. It can
// continue, and a change there does not affect the original run.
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
	// The copy writes to buffers of its own, and saves no further copies for the replay.
	l.stderr, l.early, l.kept, l.record = sim.Stderr{}, bytes.Buffer{}, nil, &n.text
	l.trace, l.processTable = m.lab.trace.clone(), m.lab.processTable.clone()
	n.lab, n.world = &l, l.fork(m.world)
	n.text.Write(m.text.Bytes())
	return n
}

// runUntil lets the machines run until a time. At the end of the steps, the coordinator waits forever.
func (m *runCopy) runUntil(t time.Time) {
	until := t.Sub(m.world.Epoch)
	for m.world.Now() < until { // Run also returns early at each pause
		if !m.world.Run(until) {
			return
		}
	}
}

// ask makes the coordinator run a line of a suite, and returns its answer as JSON. If line is
// empty, ask gives more time to the previous line. It returns nil if the line has not ended within
// limit, which is virtual time.
func (m *runCopy) ask(line string, limit time.Duration) []byte {
	coordinator, end := m.world.Process(coordinatorID), m.world.Now()+limit
	if coordinator == nil {
		text, _ := json.Marshal(sim.Answered{Err: "the run has ended"}) // cannot fail
		return text
	}
	if line != "" {
		m.lab.answer = ""
		coordinator.Machine.Disk.WriteFile(sim.QuestionFile, []byte(line))
		coordinator.Signal(sim.Question)
	}
	for m.lab.answer == "" {
		if m.world.Now() >= end || !m.world.Run(end) {
			return nil
		}
	}
	return []byte(m.lab.answer)
}
