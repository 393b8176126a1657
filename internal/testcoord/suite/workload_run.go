package suite

import (
	"context"
	"slices"
	"sync"

	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/program"
	"peerlab.example/peerlab/internal/workload"
)

// This file runs the workloads that send commands.

// loads has the workloads of a run that send commands.
type loads struct {
	mu      sync.Mutex
	begun   int                   // guarded by mu
	running map[*workload.Job]int // guarded by mu; their lines
}

// begin gives a job its place, unless it collides with one that runs. The caller must call end.
func (l *loads) begin(job *workload.Job, line int) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for other, at := range l.running {
		if err := collision(*job, *other, at); err != nil {
			return err
		}
	}
	if l.running == nil {
		l.running = map[*workload.Job]int{}
	}
	job.Place, l.running[job] = l.begun, line
	l.begun++
	return nil
}

func (l *loads) end(job *workload.Job) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.running, job)
}

func (w *CommandWorkload) run(ctx context.Context, f *flow) (err error) {
	peers := w.At.V.Of(f.Present()) // also those that are down, because they may return
	if w.At.V.Others || w.At.V.Any > 0 {
		if peers, err = f.peers(w.At); err != nil {
			return err
		}
	}
	job := w.choose(ctx, f, peers)
	job.Peers, job.Seed = peers, f.opt.Seed
	if err := f.loads.begin(&job, f.step.Line); err != nil {
		return err
	}
	defer f.loads.end(&job)
	f.begun()
	found := &stacks{}
	result, err := workload.RunCommands(ctx, workloadLab{f.Coordinator, f.step.Line, found}, job)
	f.Details = append(f.Details, slices.Concat(found.all...)...)
	if err != nil {
		return err
	}
	return f.conclude(result)
}

// choose returns the first job whose read the peers accept. Only a service can have several.
func (w *CommandWorkload) choose(ctx context.Context, f *flow, peers []string) workload.Job {
	jobs := w.Jobs.V
	if len(jobs) == 1 || f.suite.Program.Kind != program.Service {
		return jobs[0]
	}
	for _, job := range jobs {
		limited, stop := context.WithTimeout(ctx, job.Within)
		refused := slices.ContainsFunc(peers, func(peer string) bool {
			done, _ := f.Ask(limited, peer, job.Commands.Line("read", 1, 0, 0)) // a peer that is down refuses nothing
			return done.GetUsage()
		})
		if stop(); !refused {
			return job
		}
	}
	return jobs[0] // it fails at once, with the error of a peer
}

// workloadLab is the run as a workload sees it.
type workloadLab struct {
	*Coordinator
	line   int // of the workload
	stacks *stacks
}

// Do marks the operation as one of this workload, and keeps its stack for the step.
func (l workloadLab) Do(ctx context.Context, name, line string) crew.Outcome {
	out := l.Coordinator.Do(ctx, name, line, l.line)
	l.stacks.add(out.Stack)
	return out
}

// stacks has the first different stacks of a workload's commands, as in crew.Outcome.
type stacks struct {
	mu  sync.Mutex
	all [][]string // guarded by mu
}

func (s *stacks) add(stack []string) {
	const most = 3
	s.mu.Lock()
	defer s.mu.Unlock()
	same := func(other []string) bool { return slices.Equal(other[1:], stack[1:]) }
	if len(stack) > 0 && len(s.all) < most && !slices.ContainsFunc(s.all, same) {
		s.all = append(s.all, stack)
	}
}

// Changing counts on each step that runs, unless it is a workload or lasts until one has ended.
func (l workloadLab) Changing(faulty bool) bool {
	return l.faults.Pending() || slices.ContainsFunc(l.running.all(), func(s *Step) bool {
		if l.between != nil && s == l.between.step {
			return false
		}
		return s.is(changesLab) || faulty && !s.is(waits|sendsLoad)
	})
}

// Calm holds back the faults between steps, as a step with a time limit does.
func (l workloadLab) Calm(ctx context.Context) (release func()) {
	if l.between == nil {
		return func() {}
	}
	return l.between.Calm(ctx)
}
