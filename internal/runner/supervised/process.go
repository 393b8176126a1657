package supervised

import (
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"strings"
	"sync"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/runner"
	"peerlab.example/peerlab/internal/testcoord/crew"
	supervisorv1 "peerlab.example/peerlab/proto/peerlab/supervisor/v1"
)

var (
	roles = map[crew.Role]supervisorv1.Role{
		crew.Foreground: supervisorv1.Role_ROLE_FOREGROUND,
		crew.Daemon:     supervisorv1.Role_ROLE_DAEMON,
		crew.Client:     supervisorv1.Role_ROLE_CLIENT,
	}
	signals = map[crew.Signal]supervisorv1.Signal{
		crew.Terminate: supervisorv1.Signal_SIGNAL_TERMINATE,
		crew.Kill:      supervisorv1.Signal_SIGNAL_KILL,
		crew.Freeze:    supervisorv1.Signal_SIGNAL_FREEZE,
		crew.Thaw:      supervisorv1.Signal_SIGNAL_THAW,
	}
	gauges = map[crew.Gauge]supervisorv1.Gauge{
		crew.Sockets: supervisorv1.Gauge_GAUGE_SOCKETS,
		crew.Memory:  supervisorv1.Gauge_GAUGE_MEMORY,
	}
)

// Exec lets the machine's supervisor start a process, which ends with the run at the latest. One
// gRPC stream carries the request, the input, the output and the exit status.
func (m *machine) Exec(ctx context.Context, c crew.Command) (_ crew.Process, err error) {
	log, err := runner.OpenOutput(m.all.job, m.name, c)
	if err != nil {
		return nil, err
	}
	running, end := context.WithCancel(m.all.run)
	defer func() {
		if err != nil {
			end()
			log.Close()
		}
	}()
	defer context.AfterFunc(ctx, end)() // ctx limits only the start
	stream, err := m.client.Exec(running)
	if err != nil {
		return nil, callError(err)
	}
	stdin := &remoteStdin{stream: stream}
	stdin.mu.Lock() // input must follow the start
	if c.Connect != nil {
		c.Stdout = c.Connect(stdin)
	}
	_ = stream.Send(&supervisorv1.ExecRequest{Start: &supervisorv1.Start{ // Recv returns the reason of a failure
		File: m.remotePath(c.File), Args: phrase.Each(c.Args, m.remotePath), Env: phrase.Each(c.Env, m.remotePath), Role: roles[c.Role],
		Input: c.Connect != nil, Output: c.Stdout != nil,
	}})
	stdin.mu.Unlock()
	first, err := stream.Recv()
	if err != nil {
		return nil, callError(err)
	}
	p := &process{Output: log, machine: m, id: first.GetId(), done: make(chan struct{})}
	m.all.streams.Go(func() {
		p.status = forwardOutput(stream, c.Stdout, io.MultiWriter(log, cmp.Or(c.Stderr, io.Discard)))
		end()
		log.Close()
		close(p.done)
	})
	return p, nil
}

// remotePath replaces the local path of a suite's file with its path on the machine. word is the
// path, or has the form NAME=PATH. Other words are returned unchanged.
func (m *machine) remotePath(word string) string {
	if name, path, _ := strings.Cut(word, "="); m.paths[path] != "" {
		return name + "=" + m.paths[path]
	}
	return cmp.Or(m.paths[word], word)
}

// forwardOutput passes on the output of a process, and returns its status.
func forwardOutput(stream supervisorv1.MachineService_ExecClient, stdout, log io.Writer) string {
	for {
		r, err := stream.Recv()
		if err != nil {
			return errSupervisorLost.Error()
		}
		switch what := r.GetWhat().(type) {
		case *supervisorv1.ExecResponse_Status:
			return phrase.Clean(what.Status)
		case *supervisorv1.ExecResponse_Log:
			_, _ = log.Write(what.Log) // the process goes on without a reader
		case *supervisorv1.ExecResponse_Output:
			_, _ = cmp.Or(stdout, io.Discard).Write(what.Output)
		}
	}
}

// remoteStdin is the standard input of a process.
type remoteStdin struct {
	mu     sync.Mutex // held while a request is sent
	stream supervisorv1.MachineService_ExecClient
}

func (in *remoteStdin) Write(b []byte) (int, error) {
	const most = 1 << 20 // below gRPC's limit for a message
	in.mu.Lock()
	defer in.mu.Unlock()
	for at := 0; at < len(b); at += most {
		if err := in.stream.Send(&supervisorv1.ExecRequest{Input: b[at:min(at+most, len(b))]}); err != nil {
			return at, io.ErrClosedPipe
		}
	}
	return len(b), nil
}

// Close does nothing while a write waits for the process. That write fails when the process ends.
func (in *remoteStdin) Close() error {
	if !in.mu.TryLock() {
		return nil
	}
	defer in.mu.Unlock()
	return in.stream.CloseSend()
}

// process is a process on a machine, with the last lines of its output.
type process struct {
	*runner.Output
	machine *machine
	id      uint64
	done    chan struct{}
	status  string // valid when done is closed
}

func (p *process) Done() <-chan struct{} { return p.done }
func (p *process) Status() string        { return p.status }

// Signal sends a signal to the process. It disconnects a supervisor that does not answer, so that
// nobody waits for its processes.
func (p *process) Signal(s crew.Signal) error {
	ctx, stop := context.WithTimeout(p.machine.all.run, callTimeout)
	defer stop()
	_, err := p.machine.client.Signal(ctx, &supervisorv1.SignalRequest{Id: p.id, Signal: signals[s]})
	switch {
	case status.Code(err) == codes.NotFound:
		// The process has exited, and its status is on the way. Only a kill waits for it. The
		// caller of a freeze or thaw holds a lock that is needed to deliver the last output.
		if s == crew.Kill {
			<-p.done
		}
		return os.ErrProcessDone
	case ctx.Err() != nil:
		p.machine.disconnect()
		return errSupervisorLost
	}
	return callError(err)
}

// Read implements crew.Gauged.
func (p *process) Read(ctx context.Context, g crew.Gauge) (uint64, error) {
	got, err := p.machine.client.ReadGauge(ctx, &supervisorv1.ReadGaugeRequest{Id: p.id, Gauge: gauges[g]})
	if status.Code(err) == codes.Unimplemented {
		return 0, errors.New("its supervisor is an older peerlab; upgrade it")
	}
	return got.GetValue(), callError(err)
}

// Tail returns the last n lines of output. If the supervisor was lost, the state of its pod or
// container comes first.
func (p *process) Tail(n int) []string {
	select {
	case <-p.done:
		if p.status == errSupervisorLost.Error() {
			if state := p.machine.all.launcher.Describe(p.machine.name); len(state) > 0 {
				return append(state[:1:1], p.Output.Tail(n)...)
			}
		}
	default:
	}
	return p.Output.Tail(n)
}
