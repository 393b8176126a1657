package host

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"time"

	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/machine"
)

// replay lets a user visit any moment of a finished run. While the run goes on, keep saves copies
// of all its machines at intervals. To open a moment means to copy the latest saved copy before it,
// and to run that forward, so nothing that the user does there changes the run. If the first
// step cannot be copied, copies is empty, and Host.rerun reaches each moment by running the seed
// again.
type replay struct {
	text    bytes.Buffer  // the record, as the coordinator wrote it
	every   time.Duration // the virtual time between copies
	latest  time.Duration // when keep has last tried to make one
	copies  []*runCopy    // in order
	current *runCopy      // the open moment, or nil
}

// maxReplayMachines limits the machines in the copies of a replay, because each needs about 30 MB.
const maxReplayMachines = 72

// unmodifiedWeight is how many of those machines one with unmodified programs counts as.
const unmodifiedWeight = 3

// keep copies a world if the latest copy is old enough, or if the steps are over.
func (r *replay) keep(l *simulatedLab, w *machine.World) {
	count := len(r.copies)
	hasRecentCopy := count > 0 && w.Now() < r.latest+r.every
	if hasRecentCopy && !l.over {
		return
	}
	r.latest = w.Now()
	machinesPerCopy := len(l.peers) + 1 // with the coordinator's
	if l.unmodified != nil {
		machinesPerCopy *= unmodifiedWeight
	}
	if count > 1 && (count+1)*machinesPerCopy > maxReplayMachines {
		r.thinOut()
	}
	if c, err := (&runCopy{lab: l, world: w, recordOffset: r.text.Len()}).copy(); err == nil {
		r.copies = append(r.copies, c)
	} else if count == 0 {
		l.kept = nil
	}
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
		m.close()
	}
}

// handleReplayRequest handles a task with a sim.ReplayRequest.
func (h *Host) handleReplayRequest(ctx context.Context, task *sim.Task, out io.Writer) *sim.TaskResult {
	if task.Spec != nil { // the worker has no copies of this run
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
	h.lockThread()
	h.kept.close()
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
	if len(req.At) > 0 && req.Line != "" {
		var err error
		if result.Answers, err = r.watch(req); err != nil {
			return failed(err)
		}
		return &sim.TaskResult{Seen: result}
	}
	if len(req.At) > 0 {
		moment, err := r.at(req.At[0])
		if err != nil {
			return failed(err)
		}
		r.current.close()
		r.current = moment
	}
	r.current.runUntil(req.Until)
	if req.Wait > 0 {
		result.Answers = [][]byte{r.current.ask(req.Line, req.Wait)}
	}
	if err := r.current.world.Err(); err != nil {
		return failed(err)
	}
	result.Now = r.current.world.Epoch.Add(r.current.world.Now())
	_, _ = out.Write(r.text.Bytes()[:r.current.recordOffset])
	_, _ = out.Write(r.current.text.Bytes())
	return &sim.TaskResult{Seen: result}
}

// watch runs a line at each time of a request. One copy walks through the run, and the line runs in
// a throwaway copy of it.
func (r *replay) watch(req *sim.ReplayRequest) (answers [][]byte, _ error) {
	walk, err := r.at(req.At[0])
	if err != nil {
		return nil, err
	}
	defer walk.close()
	for _, t := range req.At {
		walk.runUntil(t)
		moment, err := walk.copy()
		if err != nil {
			moment, err = r.at(t) // slower, but needs no copy of this state
		}
		if err != nil {
			return nil, err
		}
		answers = append(answers, moment.ask(req.Line, req.Wait))
		moment.close()
		if err := moment.world.Err(); err != nil {
			return nil, err
		}
	}
	return answers, nil
}

// at returns a new moment at a time of the run. It runs there from the latest copy before that
// time.
func (r *replay) at(t time.Time) (*runCopy, error) {
	from := r.copies[0]
	for _, c := range r.copies {
		if !c.world.Epoch.Add(c.world.Now()).After(t) {
			from = c
		}
	}
	m, err := from.copy()
	if err == nil {
		m.runUntil(t)
	}
	return m, err
}

// runCopy is a moment of a run: a copy of its world (all machines) and of the host's state. It can
// continue, and a change there does not affect the original run.
type runCopy struct {
	lab          *simulatedLab
	world        *machine.World
	recordOffset int          // the length of replay.text when the copy was made
	text         bytes.Buffer // the record since then
}

// copy returns an independent copy of a moment.
func (m *runCopy) copy() (*runCopy, error) {
	n, l := &runCopy{recordOffset: m.recordOffset}, *m.lab
	// The copy writes to buffers of its own, and saves no further copies for the replay.
	l.stderr, l.early, l.kept, l.record = sim.Stderr{}, bytes.Buffer{}, nil, &n.text
	l.trace, l.processTable, l.unmodified = m.lab.trace.clone(), m.lab.processTable.clone(), m.lab.unmodified.clone()
	w, err := l.fork(m.world)
	if err != nil {
		return nil, err
	}
	n.lab, n.world = &l, w
	n.text.Write(m.text.Bytes())
	return n, nil
}

// close frees the machines of a moment, which may be nil.
func (m *runCopy) close() {
	if m != nil {
		m.world.Close()
	}
}

// runUntil lets the machines run until a time. At the end of the steps, the coordinator waits forever.
func (m *runCopy) runUntil(t time.Time) {
	m.lab.unmodified.readFor(m.world)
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
	m.lab.unmodified.readFor(m.world)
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
