package interp

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/peer/agent"
	"peerlab.example/peerlab/internal/testcoord/crew"
	testcoordv1 "peerlab.example/peerlab/proto/peerlab/testcoord/v1"
)

// fakeRunner starts fake peers in this process. They attach over an in-memory connection.
type fakeRunner struct {
	group  *fakeGroup
	client testcoordv1.CoordinatorServiceClient
	// mute are the peers that start but never attach.
	mute map[string]bool
	// stubborn are the peers whose processes run until they are killed.
	stubborn map[string]bool
	// startTakes is the time until a peer attaches.
	startTakes time.Duration
	// exitTakes is the time that a process runs on after it has detached.
	exitTakes time.Duration
	// options are for the agents of all peers.
	options []agent.Option
	// keep is the size of each peer's event log; 0 means the default.
	keep int
	// commands returns the commands that the coordinator runs for a peer. It may be nil.
	commands func(peer string) *command.Table

	tears                   atomic.Int64 // counts the torn kills
	unplugs, plugIns, wipes atomic.Int64 // count these calls of the machines
	hosts                   sync.Map     // the host of each peer that has moved, such as "alice1"

	mu    sync.Mutex
	lives map[string]*fakeLife // guarded by mu
	count int                  // guarded by mu; the number of starts
	did   []string             // guarded by mu; see note
	start time.Time
}

// fakeLife is a started fake peer.
type fakeLife struct {
	*fakePeer
	runner *fakeRunner
	die    context.CancelFunc
	killed chan struct{}
	kill   func() // closes killed
	done   chan struct{}
	status string
}

func (*fakeRunner) Attaches() bool                                    { return true }
func (*fakeRunner) Ready(context.Context, string, crew.Machine) error { return nil }
func (r *fakeRunner) machine(name string) crew.Machine                { return fakeMachine{runner: r, name: name} }

func (*fakeRunner) StaysReady(context.Context, string, crew.Machine, time.Duration) error { return nil }

func (r *fakeRunner) Commands(name string, _ crew.Machine) *command.Table {
	if r.commands == nil {
		return nil
	}
	return r.commands(name)
}

// fakeMachine is the machine of a fake peer.
type fakeMachine struct {
	crew.Bare
	runner *fakeRunner
	name   string
}

func (m fakeMachine) Wipe() error {
	m.runner.wipes.Add(1)
	return nil
}

func (m fakeMachine) Move(to crew.Address) error {
	m.runner.hosts.Store(m.name, fmt.Sprint(to.Peer, to.Round))
	return nil
}

func (m fakeMachine) Addresses() crew.Addresses {
	stored, _ := m.runner.hosts.Load(m.name)
	host, _ := stored.(string)
	return crew.Addresses{Host: host}
}

func (m fakeMachine) Unplug() error {
	m.runner.unplugs.Add(1)
	return nil
}

func (m fakeMachine) PlugIn() error {
	m.runner.plugIns.Add(1)
	return nil
}

func (r *fakeRunner) Start(_ context.Context, name string, _ crew.Machine) (crew.Process, error) {
	ctx, die := context.WithCancel(context.Background())
	l := &fakeLife{runner: r, fakePeer: &fakePeer{name: name, group: r.group, log: event.New(name, cmp.Or(r.keep, 10000))}, die: die, done: make(chan struct{}), killed: make(chan struct{})}
	l.kill = sync.OnceFunc(func() { close(l.killed) })
	r.mu.Lock()
	r.lives[name] = l
	r.count++
	r.mu.Unlock()
	go func() {
		defer close(l.done)
		if sleep.For(ctx, r.startTakes) != nil || r.mute[name] {
			<-ctx.Done()
			return
		}
		x := &command.Executor{Table: fakeTable(l.fakePeer)}
		_, err := agent.Attach(ctx, r.client, &testcoordv1.Hello{Name: name}, x, l.log, r.options...)
		time.Sleep(r.exitTakes)
		if r.stubborn[name] {
			<-l.killed
		}
		if err != nil {
			l.status = "signal: killed"
			r.group.leave(l.fakePeer, lost)
			return
		}
		r.group.leave(l.fakePeer, left)
	}()
	return l, nil
}

func (l *fakeLife) Done() <-chan struct{} { return l.done }
func (l *fakeLife) Status() string        { return l.status }
func (l *fakeLife) Tail(int) []string     { return []string{l.name + " says its last words"} }

func (l *fakeLife) Signal(s crew.Signal) error {
	if s == crew.Tear {
		l.runner.tears.Add(1)
	}
	if s == crew.Tear || s == crew.CutPower {
		s = crew.Kill
	}
	if s == crew.Terminate || s == crew.Kill {
		l.die()
	}
	if s == crew.Kill {
		l.kill()
	}
	return nil
}

// get returns the current life of a peer, or nil if it was never started.
func (r *fakeRunner) get(name string) *fakeLife {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.lives[name]
}
