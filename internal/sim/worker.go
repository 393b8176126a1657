package sim

import (
	"context"
	"encoding/gob"
	"io"
	"sync/atomic"
	"time"

	"peerlab.example/peerlab/internal/sim/dump"
)

// This file is the worker's side of the protocol between a Pool and its workers, the child
// processes that run simulations. The pool sends each Task on standard input, and the worker
// answers with workerMessages on standard output, both encoded with gob.

// Hidden commands of "peerlab coordinator" for runs in one process.
const (
	FastWorker  = "fast-worker"  // calls fast.Work
	DebugWorker = "debug-worker" // calls fast.Debug with the task in a file
)

// Task is one job for a worker: a simulation, or a replay request, which inspects a finished run at
// some moment of its simulated time. There are three forms:
//   - Spec alone: run that simulation.
//   - Look alone: answer the replay request from the run that this worker has kept in memory.
//   - Both, for workers that cannot keep a run: run Spec again up to the requested time, and answer.
type Task struct {
	Spec  *Spec
	Peers []string       // the names of the peers
	Look  *ReplayRequest // the replay request, or nil
	Dump  *DumpRequest   // if set, the simulation only serves to write a dump
}

// TaskResult says how a task has ended.
type TaskResult struct {
	Memory int    // the largest memory of all machines together, in bytes
	Failed bool   // whether the exit code was not 0
	Stderr string // with the reason if the run failed
	Err    string // why the worker could not do the task; that says nothing about the suite
	// Stalled is set if the worker has given up, because the run can never make progress again.
	// Stderr then has the reason in its first line, and may have stacks after it.
	Stalled bool
	// Sanitizer is the report that has ended the run, or nil.
	Sanitizer *SanitizerReport
	// NeedsProcesses is set with Err if the run can succeed with Spec.Processes.
	NeedsProcesses bool
	// Lacked are the unsupported system calls that programs made, and Hidden are the real files
	// that they looked for but could not see. In both, the most recent comes last.
	Lacked []LackedCall
	Hidden []HiddenFile
	// RealFiles has a checksum for each file of this computer that programs have read.
	RealFiles map[string]string
	// Seen is the answer to the replay request in Task.Look. If the task was a simulation instead,
	// only Seen.End is set: the time at which the steps of the suite ended.
	Seen *ReplayResult
	// Dumped is the answer to Task.Dump.
	Dumped *dump.Summary
}

// readyLine is the line with which a worker begins. Messages follow it.
const readyLine = "peerlab: the worker is ready\n"

// workerMessage is sent by a worker. For each task, it sends the record, messages about its progress, and
// finally how the run ended.
type workerMessage struct {
	Output []byte // a part of the record
	// Stuck says why the run has made no progress since the last message, or is zero. Unlike
	// TaskResult.Stalled, it is not final: the run may recover, and the pool decides when to give up.
	Stuck Hang
	Now   time.Duration // the simulated time, or 0
	Ended *TaskResult   // set in the last message of a task
}

// NumberGobTypes makes package gob assign IDs to the types of a worker's messages now. gob numbers
// types at their first use, with one counter for the whole process. Otherwise, the IDs of an
// application's types, and so the bytes of its messages, would depend on when the worker first
// sends a message. The run would not be deterministic.
func NumberGobTypes() { _ = gob.NewEncoder(io.Discard).Encode(workerMessage{}) }

// Work runs the tasks of a Pool with run, which writes the record to its Output. At the end of the
// input, Work cancels what still runs, and waits a while for the end. Then this process must end.
func Work(in io.Reader, out io.Writer, run func(context.Context, *Task, Output) *TaskResult) {
	ctx, cancel := context.WithCancel(context.Background())
	o := Output{gob.NewEncoder(out), &atomic.Int64{}}
	// As with all messages, an error only means that the pool is gone.
	_, _ = io.WriteString(out, readyLine)
	tasks, ended := make(chan *Task), make(chan struct{})
	// All tasks run on this goroutine, so that one task can lock the thread for the later ones, as
	// ptrace requires for unmodified programs. It lives until the process ends.
	go func() {
		defer close(ended)
		for t := range tasks {
			o.send(workerMessage{Ended: run(ctx, t, o)})
		}
	}()
	for input := gob.NewDecoder(in); ; {
		t := &Task{}
		if input.Decode(t) != nil {
			break
		}
		tasks <- t
	}
	cancel()
	close(tasks)
	waitFor(ended, shutdownTimeout)
}

// Output sends the record of a run to the pool.
type Output struct {
	messages *gob.Encoder
	now      *atomic.Int64
}

// SetTime sets the simulated time that Watch reports.
func (o Output) SetTime(now time.Duration) { o.now.Store(int64(now)) }

// GiveUp ends a run that can never make progress again. why has the reason in its first line, and
// may have stacks after it. The pool then kills this process.
func (o Output) GiveUp(why string) {
	o.send(workerMessage{Ended: &TaskResult{Failed: true, Stalled: true, Stderr: why}})
}

// WatchInterval is how often Watch checks for progress.
const WatchInterval = checkEvery / 2

// send ignores errors, because this process ends soon if the pool is gone.
func (o Output) send(m workerMessage) { _ = o.messages.Encode(m) }

// Write sends a part of the record.
func (o Output) Write(b []byte) (int, error) {
	o.send(workerMessage{Output: b})
	return len(b), nil
}

// Watch tells the pool every 500 ms whether a run makes progress, until stop is called. steps must
// grow while the run makes progress. why says what is wrong if it does not grow, or is empty if
// that is normal. The worker cannot always call GiveUp itself: while a guest is in an endless loop,
// garbage collection stops this whole process. So the pool decides when such a run ends.
func (o Output) Watch(progress func() (steps uint64, why Hang)) (stop func()) {
	done, ticks := make(chan struct{}), time.NewTicker(WatchInterval)
	go func() {
		defer ticks.Stop()
		for last, _ := progress(); ; {
			select {
			case <-done:
				return
			case <-ticks.C:
			}
			steps, why := progress()
			if steps != last {
				why = Hang{}
			}
			last = steps
			o.send(workerMessage{Stuck: why, Now: time.Duration(o.now.Load())})
		}
	}()
	return func() { close(done) }
}
