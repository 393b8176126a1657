package host

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"runtime"
	"time"

	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/dump"
	"peerlab.example/peerlab/internal/sim/machine"
	"peerlab.example/peerlab/internal/sim/native/traced"
)

// dumper watches the rerun of a seed for a sim.DumpRequest. It implements traced.Observer.
type dumper struct {
	*sim.DumpRequest
	world   *machine.World
	peers   map[string]*peerDump
	looping *machine.Process // set once the endless loop is reached
	latest  string           // the peer of the latest system call
}

// dump handles a task with a sim.DumpRequest.
func (h *Host) dump(ctx context.Context, task *sim.Task, out io.Writer) *sim.TaskResult {
	l, err := h.newLab(ctx, task, out)
	if err != nil {
		return &sim.TaskResult{Err: err.Error()}
	}
	runtime.LockOSThread() // for ptrace
	defer runtime.UnlockOSThread()
	d := &dumper{DumpRequest: task.Dump, peers: map[string]*peerDump{}}
	for _, name := range l.peers {
		d.peers[name] = newPeerDump(d.Dir, name)
	}
	if l.unmodified != nil {
		l.unmodified.engine = &traced.Program{Observer: d}
	}
	h.checkpoint.drop() // the dump needs all calls from the start
	l.record = io.Discard
	d.world = h.begin(ctx, l, task.Spec)
	l.record = io.Discard // again, because begin has redirected it
	defer d.world.Close()
	defer reportProgress(out, d.world.Progress)()
	defer watchMemory(ctx, d.world)()
	d.runToMoment(ctx, l, func() { h.continueWithSuite(d.world, l, task.Spec) })
	summary, err := d.write(l)
	if err := cmp.Or(d.world.Err(), l.archiveError(), err); err != nil {
		return &sim.TaskResult{Err: err.Error()}
	}
	return &sim.TaskResult{Dumped: summary}
}

// now returns the time of the run.
func (d *dumper) now() time.Duration { return d.world.Epoch.Add(d.world.Now()).Sub(d.Start) }

// runToMoment runs the world until the requested moment, or until the run ends. The coordinator
// pauses the world after the start and after the steps. So this returns before any cleanup, even
// though that begins at the same virtual time as the failure.
func (d *dumper) runToMoment(ctx context.Context, l *simulatedLab, startSuite func()) {
	w := d.world
	for w.Process(coordinatorID) != nil && l.fatal == "" && d.looping == nil && ctx.Err() == nil {
		step := runStep
		if d.At != 0 {
			step = min(step, d.At-d.now())
		}
		switch {
		case step <= 0, l.over && d.At == 0 && d.Looping == "":
			return
		case l.over:
			l.over = false
			signalCoordinator(w, sim.Continue)
		case l.begun && d.Replay != nil:
			startSuite()
			r := &replay{current: &runCopy{lab: l, world: w}}
			for _, req := range d.Replay {
				r.handleRequest(req, io.Discard)
			}
			return
		case l.begun:
			startSuite()
		}
		if !w.Run(w.Now() + step) {
			return
		}
	}
}

// write completes the dump with the current state of the machines.
func (d *dumper) write(l *simulatedLab) (*dump.Summary, error) {
	all := &dump.Summary{Dir: d.Dir, At: d.now()}
	if l.fatal != "" {
		all.AbortedAt = d.latest
	}
	for _, name := range l.peers {
		m, peer := l.machine(d.world, name), d.peers[name]
		m.FlushMappings()
		peer.writeFiles(m.Disk)
		for _, p := range m.Processes() {
			d.writeRunning(p)
		}
		if err := peer.finish(all.At); err != nil {
			return nil, err
		}
		all.Cores, all.Cuts = append(all.Cores, peer.Cores...), append(all.Cuts, peer.Cuts...)
	}
	return all, nil
}

func (d *dumper) writeRunning(p *machine.Process) {
	instance, isUnmodified := p.Instance().(traced.Dumpable)
	if !isUnmodified {
		return
	}
	instance.LogUnfinished()
	core := dump.Core{State: dump.Running, About: "running", At: d.now()}
	if p == d.looping {
		core.State, core.About = dump.Looping, "in an endless loop"
	} else if p.Client {
		core.State, core.About = dump.RunningCommand, "running as a command"
	}
	d.peers[p.Machine.Name].writeCore(p, core)
}

// Called implements traced.Observer.
func (d *dumper) Called(p *machine.Process, thread int32, text string) {
	d.latest = p.Machine.Name
	peer := d.peers[p.Machine.Name]
	log := &peer.calls
	if p.Client {
		log = &peer.commandCalls
	}
	log.add(fmt.Sprintf("%.6f %d/%d %s\n", d.now().Seconds(), p.PID(), thread, text))
}

// Crashed implements traced.Observer.
func (d *dumper) Crashed(p *machine.Process, signal string) {
	state, how := dump.Killed, "killed by "+signal
	if signal == "" {
		if p.Client || p.HasParent() { // for a command or a child, an exit code is an ordinary result
			return
		}
		state, how = dump.Exited, "exited with an error"
	}
	peer := d.peers[p.Machine.Name]
	peer.dropOldCrash()
	peer.writeCore(p, dump.Core{State: state, About: fmt.Sprintf("%s at %.4fs", how, d.now().Seconds()), At: d.now()})
}

// StopsLoop implements traced.Observer.
func (d *dumper) StopsLoop(p *machine.Process, cpuTime time.Duration) bool {
	if p.Machine.Name != d.Looping || cpuTime < d.LoopAfter {
		return false
	}
	d.looping = p
	d.world.Pause()
	return true
}
