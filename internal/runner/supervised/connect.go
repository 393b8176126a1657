package supervised

import (
	"context"
	"errors"
	"net"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/status"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/system/supervisor"
	supervisorv1 "peerlab.example/peerlab/proto/peerlab/supervisor/v1"
)

// A supervisor is the process on a remote machine that starts and signals a peer for the
// coordinator. It dials the coordinator, so it needs no open port. But the coordinator is the one
// that makes calls. So the stream of Connect is a tunnel: it carries a second gRPC connection in
// the reverse direction, on which the supervisor serves MachineService.

// callTimeout is how long a supervisor may take to answer, before it counts as lost.
const callTimeout = time.Minute

var errSupervisorLost = errors.New("its supervisor is lost")

// callError converts a gRPC error to an error for users.
func callError(err error) error {
	switch s := status.Convert(err); s.Code() {
	case codes.OK:
		return nil
	case codes.Unavailable:
		return errSupervisorLost
	default:
		return errors.New(phrase.Clean(s.Message()))
	}
}

// Connect implements SupervisorService.
func (all *machines) Connect(stream supervisorv1.SupervisorService_ConnectServer) error {
	first, err := stream.Recv()
	if err != nil {
		return err
	}
	name := first.GetHello().GetName()
	m := all.byName[name]
	if m == nil {
		return status.Errorf(codes.NotFound, "unknown peer %q; the suite has %s",
			phrase.Shorten(phrase.Clean(name)), phrase.JoinFirst(all.job.Suite.Peers, 10, ", "))
	}
	relayEnd, clientEnd := net.Pipe()
	conn, err := clientOf(clientEnd)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	if err := m.attach(first.GetHello(), conn, relayEnd); err != nil {
		return err
	}
	defer m.detach()
	defer context.AfterFunc(all.run, m.disconnect)()
	// An empty response tells the supervisor that it is accepted.
	_ = stream.Send(&supervisorv1.ConnectResponse{}) // if this fails, Relay ends at once
	conn.Connect()
	supervisor.Relay(relayEnd, func(b []byte) error { return stream.Send(&supervisorv1.ConnectResponse{Data: b}) }, stream.Recv)
	return nil
}

// clientOf returns a gRPC client that uses conn, the local end of the tunnel. It needs no TLS of
// its own, because the outer stream protects it.
func clientOf(conn net.Conn) (*grpc.ClientConn, error) {
	return grpc.NewClient("passthrough:///supervisor",
		grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(context.Context, string) (net.Conn, error) { return conn, nil }),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second, Timeout: callTimeout}),
		grpc.WithIdleTimeout(0), // there is no second connection
	)
}

// attach gives a machine its supervisor.
func (m *machine) attach(hello *supervisorv1.Hello, conn *grpc.ClientConn, pipe net.Conn) error {
	m.all.mu.Lock()
	defer m.all.mu.Unlock()
	switch {
	case m.all.run.Err() != nil:
		return status.Error(codes.Unavailable, "the run is over")
	case m.pipe != nil:
		return status.Errorf(codes.AlreadyExists, "peer %q already has a supervisor", m.name)
	}
	m.hello, m.client, m.pipe = hello, supervisorv1.NewMachineServiceClient(conn), pipe
	select {
	case m.all.arrived <- struct{}{}:
	default:
	}
	return nil
}

// detach forgets the supervisor, so that another one can attach. It does nothing once the run has
// begun.
func (m *machine) detach() {
	m.all.mu.Lock()
	defer m.all.mu.Unlock()
	if !m.all.begun {
		m.hello, m.client, m.pipe = nil, nil, nil
	}
}

// disconnect ends the stream of the supervisor, which then ends too.
func (m *machine) disconnect() {
	m.all.mu.Lock()
	defer m.all.mu.Unlock()
	if m.pipe != nil {
		_ = m.pipe.Close() // never fails
	}
}
