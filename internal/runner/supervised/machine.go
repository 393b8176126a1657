package supervised

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync/atomic"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/system/supervisor"
	"peerlab.example/peerlab/internal/testcoord/crew"
	supervisorv1 "peerlab.example/peerlab/proto/peerlab/supervisor/v1"
)

// machine implements crew.Machine by calling the supervisor of a peer: the peerlab process on a
// remote machine that starts and signals the peer's processes.
type machine struct {
	crew.Bare
	all  *machines
	name string

	// These fields are the supervisor's first message, which describes its machine, the client for
	// its calls, and the connection to it. They are nil while no supervisor is connected. all.mu
	// guards them, and they do not change once the run has begun.
	hello  *supervisorv1.Hello
	client supervisorv1.MachineServiceClient
	pipe   net.Conn

	// prepare sets these fields.
	prepared *supervisorv1.SetPeersResponse // the supervisor's answer, which says what it supports
	// paths maps the local path of each uploaded file to its path on the machine.
	paths map[string]string
}

func (m *machine) Addresses() crew.Addresses {
	m.all.mu.Lock()
	defer m.all.mu.Unlock()
	if m.pipe == nil {
		return crew.Addresses{}
	}
	h, s := m.hello, m.hello.GetSecrets()
	return crew.Addresses{
		Host: h.GetHost(), Port: int(h.GetPort()), Listen: h.GetListen(), Gossip: h.GetGossip(), Dir: h.GetFolder(),
		Secrets: &daemon.SecurityConfig{
			TokenFile: s.GetToken(), CertFile: s.GetCert(), KeyFile: s.GetKey(), CAFile: s.GetCa(), CAKeyFile: s.GetCaKey(),
			Insecure: s.GetInsecure(),
		},
	}
}

// Wipe deletes the peer's files, and uploads again those that the suite copies into its directory.
func (m *machine) Wipe() error {
	ctx, stop := context.WithTimeout(m.all.run, callTimeout)
	defer stop()
	answer, err := m.client.Wipe(ctx, &supervisorv1.WipeRequest{})
	if err != nil {
		return callError(err)
	}
	// In a container, Wipe should also undo changes outside the peer's directory. If it has not,
	// that is an error for a peer with its own image, and for a server whose older supervisor
	// reports no host name. Otherwise it is a warning. Only the runners of containers have images,
	// and only runs of servers have kernelFaults.
	if m.all.images != nil && !answer.GetWhole() {
		const why = "was not wiped outside $DIR: the supervisor is an older peerlab, or is not PID 1 in its container"
		serverWithOldSupervisor := m.all.kernelFaults && m.hello.GetHostname() == ""
		if m.image() != nil || serverWithOldSupervisor {
			return fmt.Errorf("%s %s", m.name, why)
		}
		warning := record.Unapplied.At([]string{m.name}, "%s %s", m.name, why)
		m.all.job.Book.Write(record.Change{Warning: new(warning.About("wipe"))})
	}
	return m.all.files.sendCopies(m.all.run, m)
}

// Unplug cuts the machine off from the other peers, as if its cable were pulled. PlugIn ends that.
func (m *machine) Unplug() error { return m.setPlug(true) }
func (m *machine) PlugIn() error { return m.setPlug(false) }

func (m *machine) setPlug(unplugged bool) error {
	ctx, stop := context.WithTimeout(m.all.run, callTimeout)
	defer stop()
	_, err := m.client.SetPlug(ctx, &supervisorv1.SetPlugRequest{Unplugged: unplugged})
	if status.Code(err) == codes.Unimplemented {
		return errors.New("its supervisor is an older peerlab, which does not support silent kills; upgrade it")
	}
	return callError(err)
}

// Dial lets the supervisor open a TCP connection from its machine, and relays the bytes over gRPC.
func (m *machine) Dial(ctx context.Context, addr string) (net.Conn, error) {
	streamCtx, end := context.WithCancel(m.all.run)
	stopWatching := context.AfterFunc(ctx, end)
	defer stopWatching() // ctx limits only the attempt, and not the connection
	stream, err := m.client.Dial(streamCtx)
	if err == nil {
		_ = stream.Send(&supervisorv1.DialRequest{Address: addr}) // Recv returns the reason of a failure
		_, err = stream.Recv()
	}
	if err != nil {
		end()
		return nil, dialError(addr, err)
	}
	callerEnd, relayEnd := net.Pipe()
	conn := &relayedConn{Conn: callerEnd}
	receive := func() (*supervisorv1.DialResponse, error) {
		chunk, err := stream.Recv()
		if status.Code(err) == codes.Aborted {
			conn.failure.Store(&net.OpError{Op: "read", Net: "tcp", Err: callError(err)})
		}
		return chunk, err
	}
	// The relay lasts until the run ends at the latest. Closing the machines does not wait for it,
	// because an HTTP client that uses this method may still dial at that time.
	go func() {
		defer end()
		supervisor.Relay(relayEnd, func(b []byte) error { return stream.Send(&supervisorv1.DialRequest{Data: b}) }, receive)
	}()
	context.AfterFunc(streamCtx, func() { _ = relayEnd.Close() })
	return conn, nil
}

// relayedConn is a connection through a supervisor. If it fails there, as after a reset, Read returns
// that error instead of io.EOF.
type relayedConn struct {
	net.Conn
	failure atomic.Pointer[net.OpError]
}

func (c *relayedConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if failure := c.failure.Load(); err != nil && failure != nil {
		return n, failure
	}
	return n, err
}

// dialError words a failure as package net does.
func dialError(addr string, err error) error {
	if status.Code(err) == codes.PermissionDenied {
		return fmt.Errorf("%w: %w", crew.ErrNotRun, callError(err))
	}
	failed := &net.OpError{Op: "dial", Net: "tcp", Err: callError(err)}
	if to, err := netip.ParseAddrPort(addr); err == nil {
		failed.Addr = net.TCPAddrFromAddrPort(to)
	}
	return failed
}
