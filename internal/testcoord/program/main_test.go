package program

import (
	"context"
	"io"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/words"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// machine is a crew.Machine whose processes are calls of run. It returns their status.
type machine struct {
	crew.Bare
	run    func(p *process, c crew.Command) string
	server string // where all connections go
	stdin  io.WriteCloser
	cutBy  string // the fault that cuts all connections, or ""
}

func (*machine) Addresses() crew.Addresses {
	return crew.Addresses{Host: "10.0.0.1", Port: 80, Dir: "/dir"}
}

func (m *machine) Dial(ctx context.Context, _ string) (net.Conn, error) {
	c, err := new(net.Dialer).DialContext(ctx, "tcp", m.server)
	return conn{c, m.cutBy}, err
}

type conn struct {
	net.Conn
	cutBy string
}

func (c conn) CutBy() string { return c.cutBy }

func (m *machine) Exec(_ context.Context, c crew.Command) (crew.Process, error) {
	if c.File == "missing" {
		return nil, io.ErrClosedPipe
	}
	p := &process{done: make(chan struct{}), killed: make(chan struct{}), asked: make(chan struct{}), cutBy: m.cutBy}
	if c.Connect != nil {
		c.Connect(m.stdin)
	}
	p.kill, p.ask = sync.OnceFunc(func() { close(p.killed) }), sync.OnceFunc(func() { close(p.asked) })
	go func() {
		defer close(p.done)
		p.status = m.run(p, c)
	}()
	return p, nil
}

type process struct {
	done, killed, asked chan struct{}
	kill, ask           func()
	status, cutBy       string
}

func (p *process) Done() <-chan struct{} { return p.done }
func (p *process) Status() string        { return p.status }
func (p *process) CutBy() string         { return p.cutBy }
func (*process) Tail(int) []string       { return nil }

func (p *process) Signal(s crew.Signal) error {
	map[crew.Signal]func(){crew.Kill: p.kill, crew.Terminate: p.ask}[s]()
	return nil
}

// work takes some time, unless the process is killed.
func (p *process) work(d time.Duration) string {
	select {
	case <-p.killed:
		return "signal: killed"
	case <-time.After(d):
		return ""
	}
}

// line splits a text at blanks. {NAME} is a variable, and {:NAME} a parameter. < and > are braces.
func line(text string) Line {
	open, end, _ := strings.Cut(words.Variable(" "), " ")
	return strings.Fields(strings.NewReplacer("{", open, "}", end, "<", "{", ">", "}").Replace(text))
}

func open(s *Spec, m *machine) Program {
	return New(s, &Run{Peers: []string{"alice", "bob"}, Machine: func(string) crew.Machine { return m }})
}

// execute defines the command "do", and runs it at bob.
func execute(ctx context.Context, m *machine, params, text, typed string) (string, command.Outcome) {
	action := Action{Line: line(text)}
	if action.Line.IsRequest() {
		word := func(w string) command.Word { return command.Word{Text: w, Quoted: w != "-H"} }
		l := words.Line{Words: phrase.Each(action.Line, word)}
		action, _ = ReadRequest(l) // the tests of package suite have the mistakes
	}
	s := &Spec{Kind: Server, Env: line("ME={SELF}"), Commands: []Command{{Name: "do", Params: strings.Fields(params), Action: action}}}
	var out strings.Builder
	o := (&command.Executor{Table: open(s, m).Commands("bob", m)}).Execute(ctx, "do "+typed, &app.Env{Out: &out})
	return strings.TrimSuffix(out.String(), "\n"), o
}

// startServer starts alice as a server. The test must close the crew.
func startServer(ctx context.Context, s *Spec, m *machine, follow ...func(record.Change)) (*crew.Crew, error) {
	s.Kind, s.Start = Server, line("server")
	c := crew.New([]string{"alice"}, crew.Options{
		Book: record.New(record.Run{}, follow...), Program: open(s, m), Machine: func(string) crew.Machine { return m }, StartTimeout: s.Within(),
	})
	return c, c.Start(ctx, []string{"alice"})
}
