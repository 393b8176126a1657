package inside

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"

	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

// processes has the running processes of all peers, and notices when they end.
type processes struct {
	mu  sync.Mutex
	run []*process // guarded by mu

	gauging sync.Mutex // held while sim.GaugeFile is in use
}

func newProcesses() *processes {
	ps, ended := &processes{}, make(chan os.Signal, 1)
	notify(ended, sim.ProcessEnded)
	go func() { // until the coordinator ends
		for range ended {
			ps.mu.Lock()
			ps.run = slices.DeleteFunc(ps.run, (*process).collect)
			ps.mu.Unlock()
		}
	}()
	return ps
}

// start starts a process on the machine of a peer.
func (ps *processes) start(peer string, s sim.Started, c crew.Command) (*process, error) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	id := askJSON(sim.Start, peer, s)
	if id == 0 {
		return nil, fmt.Errorf("the simulation has no program %s: its name must be known before the run", s.Program)
	}
	p := &process{all: ps, peer: peer, id: strconv.Itoa(int(id)), command: c, done: make(chan struct{})}
	ps.run = append(ps.run, p)
	return p, nil
}

// process is a simulated process: a peer's program from one start to its exit, or a client command
// that a step runs on the peer's machine. Its methods send requests to the host, which simulates
// it.
type process struct {
	all      *processes
	peer, id string
	command  crew.Command
	done     chan struct{}
	status   int32           // valid when done is closed
	cutBy    strings.Builder // likewise
}

// collect reports whether the process has ended. It then passes on the output of a client.
func (p *process) collect() bool {
	if p.status = ask(sim.Status, p.id, ""); p.status == sim.Runs {
		return false
	}
	if p.command.Role == crew.Client {
		copyFile(p.command.Stdout, sim.StdoutFile)
		copyFile(p.command.Stderr, sim.StderrFile)
		copyFile(&p.cutBy, sim.CutByFile)
	}
	close(p.done)
	return true
}

func copyFile(to io.Writer, file string) {
	if to != nil {
		text, _ := os.ReadFile(file) // the host has just written it
		_, _ = to.Write(text)
	}
}

func (p *process) Done() <-chan struct{} { return p.done }

// CutBy implements crew.Cuttable.
func (p *process) CutBy() string { return p.cutBy.String() }

func (p *process) Status() string {
	const hangup, interrupt, killed, terminated = 128 + 1, 128 + 2, 128 + 9, 128 + 15
	switch p.status {
	case 0:
		return ""
	case hangup:
		return "signal: hangup"
	case interrupt:
		return "signal: interrupt"
	case killed:
		return "signal: killed"
	case terminated:
		return "signal: terminated"
	}
	return fmt.Sprint("exit status ", p.status)
}

var signals = map[crew.Signal]sim.Control{
	crew.Terminate: sim.Terminate, crew.Kill: sim.Kill, crew.Freeze: sim.Freeze, crew.Thaw: sim.Thaw,
	crew.CutPower: sim.CutPower, crew.Tear: sim.Tear,
}

// Signal does nothing if the process has ended.
func (p *process) Signal(s crew.Signal) error {
	ask(signals[s], p.id, "")
	return nil
}

// Tail returns the last n lines of the peer's output.
func (p *process) Tail(n int) []string {
	var log crew.OutputTail
	_, _ = log.Write([]byte(logOf(p.peer)))
	return log.Tail(n)
}

func logOf(peer string) string {
	ask(sim.Log, peer, "")
	text, _ := os.ReadFile(sim.LogFile(peer)) // the host has just written it
	return string(text)
}
