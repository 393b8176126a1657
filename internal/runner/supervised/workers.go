package supervised

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/system/supervisor"
	"peerlab.example/peerlab/internal/testcoord/lab"
	supervisorv1 "peerlab.example/peerlab/proto/peerlab/supervisor/v1"
)

// Work runs one shard, which is a part of a job, on a worker. index is that of the shard, from 0.
// If a method of w fails because the worker is lost, Work must return that error, so that the shard
// is run again.
type Work func(ctx context.Context, index int, w *Worker) error

// Workers distributes the shards of a job, such as a search over many seeds, to remote containers.
// Each container runs a supervisor, a peerlab process that connects (attaches) with the name of its
// shard. Unlike the machine of a peer, a worker may attach late, and another one may replace it. A
// supervisor exits with 0 when its shard is done.
type Workers struct {
	supervisorv1.UnimplementedSupervisorServiceServer
	names []string
	work  Work
	files *fileSender

	// Start sets these fields. The context job ends at the first error, which becomes its cause.
	setup  *lab.Setup
	server *daemon.Server
	job    context.Context
	end    context.CancelCauseFunc

	working sync.WaitGroup
	changed chan struct{} // signals a change of shards
	mu      sync.Mutex
	shards  []shardState // guarded by mu; the state of each shard, in the order of names
}

// shardState is the state of one shard of a job.
type shardState int

const (
	shardPending shardState = iota
	shardRunning
	shardLost
	shardFinished
)

// NewWorkers returns the workers for a job whose shards have these names.
func NewWorkers(names []string, work Work) *Workers {
	return &Workers{
		names: names, work: work, files: &fileSender{contents: map[[2]string]fileContent{}},
		changed: make(chan struct{}, 1), shards: make([]shardState, len(names)),
	}
}

// Start listens for supervisors, and returns the address. Call Close, even after an error.
func (all *Workers) Start(ctx context.Context, s *lab.Setup) (addr string, err error) {
	all.setup = s
	all.job, all.end = context.WithCancelCause(ctx)
	all.server = lab.NewServer(s, network.System())
	supervisorv1.RegisterSupervisorServiceServer(all.server, all)
	if err := all.server.Start(ctx, s.Listen); err != nil {
		return "", fmt.Errorf("coordinator: %w", err)
	}
	all.server.SetServing(true)
	return all.server.Addr(), nil
}

// Launch returns what each container needs to start its supervisor: the secrets, as files for the
// directory dir, and the flags. The supervisors reach this machine at addr.
func (all *Workers) Launch(addr, dir string) (files map[string][]byte, args []string) {
	files, secrets := secretFiles(all.setup, dir)
	args = []string{"--supervise", "--coordinator", addr, "--coordinator-timeout", attachTimeout.String()}
	return files, append(args, lab.SecurityArgs(secrets)...)
}

// Close ends the job, and waits for all calls of its Work.
func (all *Workers) Close() error {
	all.mu.Lock()
	all.end(nil)
	all.mu.Unlock()
	all.working.Wait()
	return all.server.Close()
}

// Fail ends the job with an error.
func (all *Workers) Fail(err error) { all.end(err) }

// Attached reports whether any supervisor has attached so far.
func (all *Workers) Attached() bool {
	all.mu.Lock()
	defer all.mu.Unlock()
	return slices.ContainsFunc(all.shards, func(p shardState) bool { return p != shardPending })
}

// Wait waits until all shards are done, or one fails. If no shard runs for the duration within, it
// gives up, and returns the names of the unfinished shards.
func (all *Workers) Wait(within time.Duration) (missing []string, err error) {
	for {
		missing, idle := all.missing()
		if len(missing) == 0 {
			return nil, nil
		}
		var late <-chan time.Time
		if idle {
			late = time.After(within)
		}
		select {
		case <-all.changed:
		case <-all.job.Done():
			return nil, context.Cause(all.job)
		case <-late:
			return missing, fmt.Errorf("timed out after %s waiting for workers to attach: %s", phrase.Duration(within), phrase.JoinFirst(missing, 10, ", "))
		}
	}
}

// missing returns the shards that are not finished, and whether none of them is running.
func (all *Workers) missing() (names []string, idle bool) {
	all.mu.Lock()
	defer all.mu.Unlock()
	for i, p := range all.shards {
		if p != shardFinished {
			names = append(names, all.names[i])
		}
	}
	return names, !slices.Contains(all.shards, shardRunning)
}

// Connect implements SupervisorService. The supervisor's stream is a tunnel for a second gRPC
// connection in the reverse direction, on which this process calls the supervisor.
func (all *Workers) Connect(stream supervisorv1.SupervisorService_ConnectServer) error {
	first, err := stream.Recv()
	if err != nil {
		return err
	}
	relayEnd, clientEnd := net.Pipe()
	conn, err := clientOf(clientEnd)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	w := &Worker{files: all.files, machine: machine{hello: first.GetHello(), client: supervisorv1.NewMachineServiceClient(conn), pipe: relayEnd}}
	answer, err := all.begin(w)
	if err != nil {
		return err
	}
	_ = stream.Send(&supervisorv1.ConnectResponse{}) // accepts it; if this fails, Relay ends at once
	supervisor.Relay(relayEnd, func(b []byte) error { return stream.Send(&supervisorv1.ConnectResponse{Data: b}) }, stream.Recv)
	return <-answer
}

// begin starts the work of a supervisor, and closes its connection afterwards. answer then receives
// the error with which the supervisor must end.
func (all *Workers) begin(w *Worker) (answer chan error, err error) {
	all.mu.Lock()
	defer all.mu.Unlock()
	name := w.machine.hello.GetName()
	index := slices.Index(all.names, name)
	answer = make(chan error, 1)
	switch {
	case index < 0:
		return nil, status.Errorf(codes.NotFound, "unknown shard %q", phrase.Shorten(phrase.Clean(name)))
	case all.shards[index] == shardRunning: // the new one tries again, until the old one counts as lost
		return nil, status.Errorf(codes.Unavailable, "%s still has a supervisor", name)
	case all.shards[index] == shardFinished || all.job.Err() != nil:
		answer <- w.machine.pipe.Close()
		return answer, nil
	}
	all.set(index, shardRunning)
	all.working.Go(func() {
		answer <- all.finish(index, all.work(all.job, index, w))
		_ = w.machine.pipe.Close() // never fails
	})
	return answer, nil
}

// finish notes the result of an attempt, and returns the error for its supervisor.
func (all *Workers) finish(index int, err error) error {
	all.mu.Lock()
	defer all.mu.Unlock()
	switch {
	case err == nil:
		all.set(index, shardFinished)
	case errors.Is(err, errSupervisorLost):
		all.set(index, shardLost)
		return status.Error(codes.Aborted, "another supervisor must rerun this shard")
	default:
		all.end(fmt.Errorf("%s: %w", all.names[index], err))
	}
	return nil
}

// set changes the state of a shard. The lock is held.
func (all *Workers) set(index int, p shardState) {
	all.shards[index] = p
	select {
	case all.changed <- struct{}{}:
	default:
	}
}
