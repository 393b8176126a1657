package inside

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/signal"
	"slices"
	"sync"
	"syscall"
	"time"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/lab"
)

// machines asks the host for a machine for each peer. It implements lab.Machines and crew.Faults.
type machines struct {
	peers []string

	ended chan os.Signal // receives sim.PeerEnded when a machine has ended
	mu    sync.Mutex
	run   []*process // guarded by mu; the ones that have not ended
}

func newMachines(peers []string) *machines {
	p := &machines{peers: peers, ended: make(chan os.Signal, 1)}
	signal.Notify(p.ended, syscall.Signal(sim.PeerEnded))
	go p.watch() // until the machine ends
	return p
}

// watch notices the end of peers.
func (p *machines) watch() {
	for range p.ended {
		p.mu.Lock()
		p.run = slices.DeleteFunc(p.run, func(m *process) bool {
			m.status = ask(sim.Status, m.name, "")
			if m.status == sim.Runs {
				return false
			}
			close(m.done)
			return true
		})
		p.mu.Unlock()
	}
}

func (*machines) Open(context.Context, lab.Plan) error { return nil }
func (*machines) Close(context.Context, bool) error    { return nil }

func (p *machines) Machine(name string) crew.Machine { return machine{all: p, name: name} }

// machine is the machine of a peer. It runs one program at a time.
type machine struct {
	crew.Bare
	all  *machines
	name string
}

func (m machine) Addresses() crew.Addresses {
	const port = 8080
	ip := sim.PeerIP(slices.Index(m.all.peers, m.name))
	return crew.Addresses{Host: ip, Port: port, Listen: ip + ":0", Gossip: ip + ":0", Folder: "/data", Memory: sim.MemoryFolder, Logs: "/"}
}

// Exec starts the program of the peer. If c.Connect is set, its standard input and output are a
// connection to the coordinator's machine.
func (m machine) Exec(_ context.Context, c crew.Command) (crew.Process, error) {
	if c.Role == crew.Client {
		return nil, errors.ErrUnsupported
	}
	start := sim.Started{Node: c.File != "", Args: c.Args, Env: c.Env}
	if start.Node {
		start.Env = append([]string{"PWD=" + m.Addresses().Folder}, c.Env...) // Go's working folder on wasip1
	}
	if c.Connect == nil {
		return m.start(start), nil
	}
	l, err := net.Listen("tcp", sim.CoordinatorIP+":0")
	if err != nil {
		return nil, err
	}
	defer func() { _ = l.Close() }()
	start.Stdio = l.Addr().String()
	p := m.start(start)
	conn, err := l.Accept()
	if err != nil {
		return nil, err
	}
	out := c.Connect(conn)
	go func() { _, _ = io.Copy(out, conn) }() // until the program ends
	return p, nil
}

func (m machine) start(s sim.Started) *process {
	p := &process{name: m.name, done: make(chan struct{})}
	text, _ := json.Marshal(s) // cannot fail
	m.all.mu.Lock()
	defer m.all.mu.Unlock()
	m.all.run = append(m.all.run, p)
	ask(sim.Start, m.name, string(text))
	return p
}

func (m machine) SetDisk(state string) error         { return m.ask(sim.Disk, state) }
func (m machine) SetClock(ahead time.Duration) error { return m.ask(sim.Skew, ahead.String()) }
func (m machine) Wipe() error                        { return m.ask(sim.Forget, "") }

// ask returns nil, because the host cannot fail.
func (m machine) ask(c sim.Control, args string) error {
	ask(c, m.name, args)
	return nil
}

// Set replaces the faults of the network.
func (*machines) Set(_ context.Context, rules []network.Rule) error {
	text, err := json.Marshal(rules)
	if err == nil {
		ask(sim.Faults, "", string(text))
	}
	return err
}

func (p *machines) logs() map[string]string {
	out := map[string]string{}
	for _, name := range p.peers {
		out[name] = logOf(name)
	}
	return out
}

func logOf(name string) string {
	ask(sim.Log, name, "")
	text, _ := os.ReadFile(sim.LogFile(name)) // a peer that never started has no log
	return string(text)
}

// process is one life of a peer.
type process struct {
	name   string
	done   chan struct{}
	status int32 // valid when done is closed
}

func (m *process) Done() <-chan struct{} { return m.done }

func (m *process) Status() string {
	const killed, terminated = 128 + 9, 128 + 15
	switch m.status {
	case 0:
		return ""
	case killed:
		return "signal: killed"
	case terminated:
		return "signal: terminated"
	}
	return fmt.Sprint("exit status ", m.status)
}

var signals = map[crew.Signal]sim.Control{crew.Terminate: sim.Terminate, crew.Kill: sim.Kill, crew.Freeze: sim.Freeze, crew.Thaw: sim.Thaw}

// Signal does nothing if the process has ended, because the peer may have a new one.
func (m *process) Signal(s crew.Signal) error {
	select {
	case <-m.done:
	default:
		ask(signals[s], m.name, "")
	}
	return nil
}

// Tail returns the last n lines of the output.
func (m *process) Tail(n int) []string {
	var log crew.OutputTail
	_, _ = log.Write([]byte(logOf(m.name)))
	return log.Tail(n)
}
