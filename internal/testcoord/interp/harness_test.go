package interp

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/test/bufconn"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/report/terminal"
	"peerlab.example/peerlab/internal/testcoord/suite"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
	testcoordv1 "peerlab.example/peerlab/proto/peerlab/testcoord/v1"
)

// fakeGroup is the group of the fake peers. Each member sees at once what the others do.
type fakeGroup struct {
	mu    sync.Mutex
	peers map[string]*fakePeer // the peers that have joined
}

type fakePeer struct {
	name  string
	group *fakeGroup
	log   *event.Log
	state fakeState
}

func (g *fakeGroup) join(p *fakePeer) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.peers[p.name] = p
	for _, other := range g.peers {
		p.log.Emit(joined(other.name))
		if other != p {
			other.log.Emit(joined(p.name))
		}
	}
}

// leave removes a peer. tell creates the event that each other peer gets.
func (g *fakeGroup) leave(p *fakePeer, tell func(name string) *eventv1.Event) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.peers[p.name] != p {
		return
	}
	delete(g.peers, p.name)
	for _, other := range g.peers {
		other.log.Emit(tell(p.name))
	}
}

func (g *fakeGroup) message(from *fakePeer, text string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, other := range g.peers {
		if other != from {
			other.log.Emit(&eventv1.Event{What: &eventv1.Event_Message{Message: &eventv1.Message{App: "chat", From: from.name, Text: text}}})
			other.log.Emit(shown("messages", fmt.Sprintf("<%s> %s", from.name, text)))
		}
	}
}

func joined(name string) *eventv1.Event {
	return &eventv1.Event{What: &eventv1.Event_Joined{Joined: &eventv1.Member{Peer: name}}}
}

func left(name string) *eventv1.Event {
	return &eventv1.Event{What: &eventv1.Event_Left{Left: &eventv1.Member{Peer: name}}}
}

func lost(name string) *eventv1.Event {
	return &eventv1.Event{What: &eventv1.Event_Lost{Lost: &eventv1.Member{Peer: name}}}
}

func shown(view, text string) *eventv1.Event {
	return &eventv1.Event{What: &eventv1.Event_Shown{Shown: &eventv1.Shown{View: view, Text: text}}}
}

// fakeMetrics describes the metrics of a fake peer.
var fakeMetrics = []app.Metric{
	{Name: "heard_total", Labels: []string{"from"}, Help: "messages"},
	{Name: "members", Labels: []string{"state"}, Help: "the group"},
	{Name: "age_seconds", Help: "how old it is"},
	{Name: "temperature", Help: "which nobody has measured"},
	{Name: "broken", Help: "whose answer is none"},
	{Name: "unlisted_total", Help: "which no peer lists"},
}

// metrics computes the metrics from the peer's log and from the group.
func (p *fakePeer) metrics(name string) (any, error) {
	t := app.Table{Columns: []string{"name", "labels", "value"}}
	switch name {
	case "heard_total":
		heard := map[string]int{}
		for r := p.log.Read(0); ; {
			e, _ := r.Try()
			if e == nil {
				break
			}
			if m := e.GetMessage(); m != nil {
				heard[m.GetFrom()]++
			}
		}
		for _, from := range slices.Sorted(maps.Keys(heard)) {
			t.Add(name, fakeLabels{"from": from}, heard[from])
		}
	case "members":
		p.group.mu.Lock()
		defer p.group.mu.Unlock()
		t.Add(name, fakeLabels{"state": "alive"}, len(p.group.peers))
		t.Add(name, fakeLabels{"state": "lost"}, 0)
	case "age_seconds":
		t.Add(name, fakeLabels{}, 1.5)
	case "broken":
		return nil, errFake
	}
	return t, nil
}

// fakeLabels are the labels of a metric.
type fakeLabels map[string]string

var errFake = app.NoEffect(errors.New("this command always fails"))

// fakeTable returns the commands of a fake peer. If p is nil, they can be parsed but not run.
func fakeTable(p *fakePeer) *command.Table {
	text := []app.Param{{Name: "text", Kind: app.Text, Repeated: true}}
	spec := func(name string, params []app.Param, run func(context.Context, *app.Env, app.Args) (any, error)) app.Spec {
		return app.Spec{Name: name, Summary: "for tests", Example: name, Params: params, Run: run}
	}
	nothing := func(context.Context, *app.Env, app.Args) (any, error) { return nil, nil }
	specs := []app.Spec{
		spec("init", nil, func(context.Context, *app.Env, app.Args) (any, error) { p.group.join(p); return nil, nil }),
		spec("noop", nil, nothing),
		spec("fault", text, func(_ context.Context, _ *app.Env, a app.Args) (any, error) {
			p.log.Emit(shown("faults", strings.Join(a.All("text"), " ")))
			if slices.Contains(a.All("text"), "on") {
				p.log.Emit(event.FirstSent("call:accept"))
			}
			return nil, nil
		}),
		spec("accuse", text, func(_ context.Context, _ *app.Env, a app.Args) (any, error) {
			p.log.Emit(lost(a.All("text")[0]))
			return nil, nil
		}),
		spec("msg", text, func(_ context.Context, _ *app.Env, a app.Args) (any, error) {
			p.group.message(p, strings.Join(a.All("text"), " "))
			return nil, nil
		}),
		spec("echo", text, func(_ context.Context, env *app.Env, a app.Args) (any, error) {
			_, _ = fmt.Fprintln(env.Out, strings.Join(a.All("text"), " "))
			return nil, nil
		}),
		spec("bootstrap list", nil, nothing), spec("broadcast add", text, nothing), spec("broadcast del", text, nothing), spec("broadcast list", nil, nothing),
		spec("member leave", nil, nothing),
		spec("member count", nil, func(context.Context, *app.Env, app.Args) (any, error) { return 3, nil }),
		spec("member list", nil, func(context.Context, *app.Env, app.Args) (any, error) {
			t := &app.Table{Columns: []string{"name", "state"}}
			t.Add("alice", "alive")
			t.Add("bob", "lost")
			return t, nil
		}),
		spec("member info", []app.Param{{Name: "name", Kind: app.MemberName}}, func(_ context.Context, _ *app.Env, a app.Args) (any, error) {
			p.group.mu.Lock()
			defer p.group.mu.Unlock()
			if p.group.peers[a.String("name")] == nil {
				return nil, errFake
			}
			return nil, nil
		}),
		spec("sleep", []app.Param{{Name: "time", Kind: app.Duration}}, func(ctx context.Context, _ *app.Env, a app.Args) (any, error) {
			return nil, sleep.For(ctx, a.Duration("time"))
		}),
		spec("shout", text, func(_ context.Context, _ *app.Env, a app.Args) (any, error) { // shows a line after a delay
			text := strings.Join(a.All("text"), " ")
			time.AfterFunc(50*time.Millisecond, func() { p.log.Emit(shown("messages", text)) })
			return nil, nil
		}),
		spec("fail", nil, func(_ context.Context, env *app.Env, _ app.Args) (any, error) {
			_, _ = fmt.Fprintln(env.Out, "tried\x1b[31m hard")
			return nil, errFake
		}),
		spec("crash", nil, func(context.Context, *app.Env, app.Args) (any, error) { os.Exit(7); return nil, nil }),
		spec("panic", nil, func(context.Context, *app.Env, app.Args) (any, error) {
			debug.SetTraceback("all") // makes the output too long to be shown in full
			go panic("boom")
			return nil, nil
		}),
		spec("quit", nil, func(context.Context, *app.Env, app.Args) (any, error) { return nil, command.ErrQuit }),
	}
	local := spec("log file", nil, func(context.Context, *app.Env, app.Args) (any, error) { return nil, nil })
	local.Local = true
	specs = append(specs, spec("metrics", []app.Param{{Name: "name", Kind: app.Word}}, func(_ context.Context, _ *app.Env, a app.Args) (any, error) {
		return p.metrics(a.String("name"))
	}))
	t, err := command.New(append(append(specs, local), stateSpecs(p)...)...)
	if err != nil {
		panic(err)
	}
	t.Metrics, t.Rules = fakeMetrics, fakeRules
	return t
}

// fakeLab is a coordinator with fake peers, for a single run.
type fakeLab struct {
	screen *terminal.Screen
	testcoordv1.UnimplementedCoordinatorServiceServer
	c      *Coordinator
	suite  *suite.Suite
	runner *fakeRunner
	server *grpc.Server
	out    bytes.Buffer
}

// result is a run with its counts.
type result struct {
	*record.Run
	Passed, Failed, Skipped int // of steps and invariants
}

// testOptions has RunOptions and settings for the output.
type testOptions struct {
	RunOptions
	Color, Verbose bool
	Follow         func(record.Change)
	CheckedFor     string                           // the runner whose abilities the suite has, or "" for any
	Commands       func(peer string) *command.Table // see fakeRunner
	Prepare        func(*fakeRunner)                // is called before the first start; may be nil
	Files          map[string]string                // next to the suite
}

// newLab serves a coordinator for the suite until the test ends. It can be used in a synctest
// bubble.
func newLab(t testing.TB, src string, opt testOptions) *fakeLab {
	t.Helper()
	s, err := suite.Parse("test.lab", []byte(src), suite.Options{
		Table: fakeTable(nil), Runners: runners, Runner: opt.CheckedFor, Read: reader(opt.Files),
	})
	if err != nil {
		t.Fatal(err)
	}
	listener := bufconn.Listen(1 << 20)
	conn, err := grpc.NewClient("passthrough:///lab", grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return listener.DialContext(ctx) }))
	if err != nil {
		t.Fatal(err)
	}
	l := &fakeLab{suite: s, runner: &fakeRunner{
		group:    &fakeGroup{peers: map[string]*fakePeer{}},
		client:   testcoordv1.NewCoordinatorServiceClient(conn),
		lives:    map[string]*fakeLife{},
		start:    time.Now(),
		commands: opt.Commands,
	}}
	opt.Machine = l.runner.machine
	l.open(opt)
	server := grpc.NewServer()
	l.server = server
	testcoordv1.RegisterCoordinatorServiceServer(server, l)
	served := make(chan error, 1)
	go func() { served <- server.Serve(listener) }()
	t.Cleanup(func() {
		_ = conn.Close()
		server.Stop()
		if err := <-served; err != nil && !errors.Is(err, grpc.ErrServerStopped) { // may be stopped before Serve is called
			t.Error(err)
		}
	})
	return l
}

// open creates the coordinator.
func (l *fakeLab) open(opt testOptions) {
	screen := terminal.New(&l.out, opt.Color)
	l.screen = screen
	follow := opt.Follow
	if follow == nil {
		follow = func(record.Change) {}
	}
	opt.Book = record.New(record.Run{Suite: l.suite.Name, File: l.suite.File, Peers: l.suite.Peers, Start: time.Now()}, screen.Follow, follow)
	opt.Book.Verbose, opt.Program = opt.Verbose, l.runner
	opt.RunnerName = cmp.Or(opt.RunnerName, "process")
	opt.PowerCuts = opt.RunnerName == "sim"
	opt.Invite = func(name string) string { return "start --name " + name }
	l.c = New(l.suite, opt.RunOptions)
}

// Attach forwards to the current coordinator.
func (l *fakeLab) Attach(stream testcoordv1.CoordinatorService_AttachServer) error {
	return l.c.Attach(stream)
}

// run runs the suite.
func (l *fakeLab) run(ctx context.Context) (*result, error) {
	err := l.c.Run(ctx)
	r := l.c.opt.Book.Run()
	l.screen.Summary(r)
	n := r.Count()
	return &result{r, n.Passed + n.Satisfied, n.Failed + n.Violated, n.Skipped}, err
}
