package interp

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/peer/agent"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/program"
	"peerlab.example/peerlab/internal/testcoord/suite"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
	testcoordv1 "peerlab.example/peerlab/proto/peerlab/testcoord/v1"
)

// stage is a lab whose peers a test directs from outside the suite. Unlike those of a fakeLab, they can hang
// and lose events, and a run is cheap enough to have thousands.
type stage struct {
	*Coordinator
	actors map[string]*actor
	roster rosterFeed
	slow   atomic.Bool // whether commands take slowClient

	defect quirk // how a wrong peer answers the commands of the store; if it is nil, the peer forgets all
	store  *store
	mu     sync.Mutex
	memory *nodeMemory // guarded by mu
}

// actor is a peer on a stage. It is also its own machine and process.
type actor struct {
	crew.Bare
	name  string
	stage *stage
	log   *event.Log
	// state is nil until the peer has any data.
	state atomic.Pointer[actorState]
	// hangs makes the peer do nothing more, and loses replaces its events by their number.
	hangs, loses atomic.Bool
	// fails makes its commands fail, and mute makes them hang.
	fails, mute atomic.Bool
	calls       atomic.Int64 // of the command status

	life context.Context //nolint:containedctx // ends with a signal
	die  context.CancelFunc
	done chan struct{}
}

// actorState decides the answers of an actor. With yes, it leads, is quiet and keeps data. Otherwise it
// follows, is busy and forgets everything at once.
type actorState struct {
	yes   bool
	since time.Time
	// moves is how often its role and its gauges change, or 0.
	moves time.Duration
}

// step returns the number of the value that moves. It is the same at all peers, and 0 if nothing moves.
func (s *actorState) step() int {
	if s.moves == 0 {
		return 0
	}
	return 1 + int(time.Since(time.Now().Truncate(time.Hour))/s.moves)
}

var trio = []string{"alice", "bob", "carol"}

// idleServer is the fourth peer of a suite in which the trio are clients. They never talk to it.
const idleServer = "db"

// runOnStage runs a suite for the trio. It calls cue at the beginning of each section. It needs a synctest
// bubble.
func runOnStage(ctx context.Context, s *suite.Suite, defect quirk, cue func(s *stage, title string)) (*record.Run, error) {
	st := &stage{defect: defect, actors: map[string]*actor{}, store: newStore(), memory: newNodeMemory()}
	st.roster.sizes = make(chan int, 2) // one for each round
	for _, name := range append([]string{idleServer}, trio...) {
		a := &actor{name: name, stage: st, log: event.New(name, event.Keep), done: make(chan struct{})}
		a.life, a.die = context.WithCancel(ctx)
		st.actors[name] = a
	}
	book := record.New(record.Run{Peers: s.Peers, Start: time.Now()}, func(c record.Change) {
		if c.Section != nil {
			cue(st, c.Section.Title)
		}
	})
	opt := RunOptions{Seed: 1, RunnerName: "process", Options: crew.Options{
		Book: book, Program: st, Bootstrap: &st.roster, StepTimeout: 2 * time.Second,
		Machine: func(name string) crew.Machine { return st.actors[name] },
	}}
	if s.Demands.Responses {
		opt.Clocks = crew.SimulatedClocks
	}
	if s.Program.Kind == program.Node || s.Program.HasClients() {
		nodes := program.New(s.Program, &program.Run{
			BlameClient: func(name, line string, mistake error) { st.BlameClient(name, line, mistake) },
			Peers:       s.Peers, Machine: opt.Machine, Seed: opt.Seed, Book: book, Now: func() time.Duration { return st.Now() },
		})
		defer nodes.Close()
		opt.Program, opt.Wire, opt.KeepEvents = nodes, nodes.Wire(), 1
	}
	st.Coordinator = New(s, opt)
	err := st.Run(ctx)
	return book.Run(), err
}

func (*stage) Attaches() bool                                    { return true }
func (*stage) Ready(context.Context, string, crew.Machine) error { return nil }
func (*stage) Commands(string, crew.Machine) *command.Table      { return nil }

func (*stage) StaysReady(context.Context, string, crew.Machine, time.Duration) error { return nil }

// Start runs a real agent for an actor.
func (s *stage) Start(_ context.Context, name string, _ crew.Machine) (crew.Process, error) {
	a := s.actors[name]
	go func() {
		defer close(a.done)
		_, _ = agent.Attach(a.life, a, &testcoordv1.Hello{Name: name}, &command.Executor{Table: actorTable(a)}, a.log)
	}()
	return a, nil
}

func (a *actor) Done() <-chan struct{}    { return a.done }
func (a *actor) Signal(crew.Signal) error { a.die(); return nil }
func (*actor) Status() string             { return "" }
func (*actor) Tail(int) []string          { return nil }

// works reports whether the peer runs and does not hang.
func (a *actor) works() bool { return a.life.Err() == nil && !a.hangs.Load() }

// emit logs events if the peer works.
func (a *actor) emit(events ...*eventv1.Event) {
	for _, e := range events {
		if a.works() {
			a.log.Emit(e)
		}
	}
}

// loseEvents loses an event, and all later ones.
func (a *actor) loseEvents() {
	a.loses.Store(true)
	a.emit(shown("noise", "a"))
	if a.stage.opt.Wire != nil { // nodes have no stream, so they exceed KeepEvents instead
		a.stage.Emit(a.name, shown("noise", "a"))
		a.stage.Emit(a.name, shown("noise", "b"))
	}
}

var errNoData = app.NoEffect(errors.New("not yet"))

// actorTable returns the commands of an actor. If a is nil, they can be parsed but not run.
func actorTable(a *actor) *command.Table {
	spec := func(name string, run func(s *actorState, args []string) (any, error), params ...string) app.Spec {
		return app.Spec{
			Name: name, Summary: "for tests", Example: name,
			Params: phrase.Each(params, func(name string) app.Param { return app.Param{Name: name, Kind: app.Word} }),
			Run: func(ctx context.Context, _ *app.Env, args app.Args) (any, error) {
				if a.stage.slow.Load() {
					_ = sleep.For(ctx, slowClient) // nobody waits for the answer if ctx has ended
				}
				s := a.state.Load()
				if a.mute.Load() {
					<-ctx.Done()
					return nil, ctx.Err()
				}
				if s == nil && name != "metrics" || a.fails.Load() {
					return nil, errNoData
				}
				return run(s, phrase.Each(params, args.String))
			},
		}
	}
	stored := func(name string, params ...string) app.Spec {
		var calls atomic.Int64 // of this command, while the peer is wrong
		return spec(name, func(s *actorState, args []string) (any, error) {
			if !s.yes && a.stage.defect != nil {
				do := func() (any, error) { return a.stage.store.do(name, args), nil }
				return a.stage.defect(request{peer: a.name, name: name, args: args, n: int(calls.Add(1)), do: do, ctx: a.life})
			}
			return pick(s.yes, a.stage.store, newStore()).do(name, args), nil
		}, params...)
	}
	role := func(s *actorState) string {
		return pick(s.yes, "leader", "follower") + pick(s.moves > 0, fmt.Sprint("-", s.step()), "")
	}
	t, err := command.New(
		spec("role", func(s *actorState, _ []string) (any, error) { return role(s), nil }),
		spec("status", func(s *actorState, _ []string) (any, error) {
			return map[string]string{"role": role(s), "clock": time.Now().String(), "call": fmt.Sprint(a.calls.Add(1))}, nil
		}),
		spec("view", func(s *actorState, _ []string) (any, error) { return pick(s.yes, trio[:1], nil), nil }),
		spec("lead", func(s *actorState, _ []string) (any, error) { return nil, pick(s.yes, nil, errFake) }),
		spec("metrics", actorMetric, "name"),
		stored("get", "key"), stored("put", "key", "value"), stored("add", "value"), stored("list"),
	)
	if err != nil {
		panic(err)
	}
	t.Metrics = []app.Metric{{Name: "leading"}, {Name: "errors_total"}, {Name: "sent_total"}, {Name: "members"}}
	t.Rules = map[string]app.Rule{"in-go": app.NewRule("status", allLead)}
	t.Models = map[string]map[string]app.Model{"cell": {
		"get": func(state any, _ app.Args) (next, result any) { return state, state },
		"put": func(_ any, args app.Args) (next, result any) { return args.String("value"), nil },
	}}
	return t
}

func allLead(states map[string]struct{ Role string }) error {
	for name, s := range states {
		if s.Role != "leader" {
			return errors.New(name + " does not lead")
		}
	}
	return nil
}

// actorMetric returns a metric. It has no value while the peer has no data.
func actorMetric(s *actorState, args []string) (any, error) {
	t := app.Table{Columns: []string{"name", "labels", "value"}}
	switch name := args[0]; {
	case s == nil:
	case name == "sent_total":
		t.Add(name, fakeLabels{}, time.Since(s.since).Seconds()*pick(s.yes, 10.0, 1000))
	default:
		t.Add(name, fakeLabels{}, pick(s.yes, 1+s.step(), -s.step()))
	}
	return t, nil
}

func pick[T any](yes bool, a, b T) T {
	if yes {
		return a
	}
	return b
}

func custom(kind string, fields map[string]string) *eventv1.Event {
	return &eventv1.Event{What: &eventv1.Event_Custom{Custom: &eventv1.Custom{App: "test", Kind: kind, Fields: fields}}}
}

// post lets alice send message number n to a peer. It returns the event of its arrival, which nobody has
// logged yet.
func (s *stage) post(to string, n int) (arrival func() *eventv1.Event) {
	m := &eventv1.Message{From: "alice", Id: fmt.Sprint(to, "/", n), Seq: uint64(n), Receivers: []string{to}}
	s.actors["alice"].emit(&eventv1.Event{What: &eventv1.Event_Sent{Sent: m}})
	return func() *eventv1.Event { return &eventv1.Event{What: &eventv1.Event_Message{Message: m}} }
}
