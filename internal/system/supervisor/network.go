package supervisor

import (
	"cmp"
	"context"
	"errors"
	"net"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/system/kernel"
	supervisorv1 "peerlab.example/peerlab/proto/peerlab/supervisor/v1"
)

// SetFaults implements MachineService. It replaces the network faults that the kernel applies to
// this machine's traffic.
func (m *machine) SetFaults(_ context.Context, r *supervisorv1.SetFaultsRequest) (*supervisorv1.SetFaultsResponse, error) {
	faults := make([]network.Fault, len(r.GetRules()))
	for i, text := range r.GetRules() {
		var err error
		if faults[i], err = network.ParseFault(text); err != nil {
			return nil, status.Errorf(codes.InvalidArgument, "%s: %v", text, err)
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.kernel {
		return nil, status.Error(codes.FailedPrecondition, "kernel fault injection is not enabled on this supervisor")
	}
	self := m.Hello.GetName()
	err := m.routes.Set(self, m.peers, faults)
	return &supervisorv1.SetFaultsResponse{}, cmp.Or(m.device.Set(self, m.peers, m.links, faults), err)
}

// ResetConnection implements MachineService. It resets one TCP connection of this machine, and
// returns the name of the peer at its other end.
func (m *machine) ResetConnection(
	_ context.Context, r *supervisorv1.ResetConnectionRequest,
) (*supervisorv1.ResetConnectionResponse, error) {
	fault, err := network.ParseReset(r.GetRule())
	if err != nil {
		return nil, status.Errorf(codes.InvalidArgument, "%s: %v", r.GetRule(), err)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.kernel {
		return nil, status.Error(codes.FailedPrecondition, "kernel fault injection is not enabled on this supervisor")
	}
	other, err := kernel.Reset(m.Hello.GetName(), m.peers, fault, r.GetKey())
	return &supervisorv1.ResetConnectionResponse{Other: other}, err
}

// Dial implements MachineService. It opens a TCP connection from this machine for the coordinator,
// and relays its bytes over the stream. The host may be the name of a peer.
func (m *machine) Dial(stream supervisorv1.MachineService_DialServer) error {
	first, err := stream.Recv()
	if err != nil {
		return err
	}
	host, port, err := net.SplitHostPort(first.GetAddress())
	if err != nil {
		return err
	}
	m.mu.Lock()
	if peer, ok := m.peers[host]; ok {
		host = peer.Addr().String()
	}
	m.mu.Unlock()
	isLocal := host == m.Hello.GetHost() || strings.EqualFold(host, "localhost") || net.ParseIP(host).IsLoopback()
	if !isLocal && m.Hello.GetRestricted() {
		return forbidden("connect to other machines, such as %s", host)
	}
	conn, err := new(net.Dialer).DialContext(stream.Context(), "tcp", net.JoinHostPort(host, port))
	if failed, ok := errors.AsType[*net.OpError](err); ok {
		return status.Error(codes.Aborted, failed.Err.Error()) // the coordinator adds the address
	}
	if err != nil {
		return err
	}
	_ = stream.Send(&supervisorv1.DialResponse{}) // if this fails, Relay ends at once
	watched := &watchedConn{Conn: conn}
	Relay(watched, func(b []byte) error { return stream.Send(&supervisorv1.DialResponse{Data: b}) }, stream.Recv)
	if failed, ok := errors.AsType[*net.OpError](watched.readErr); ok { // a reset must not look like the end of the data
		return status.Error(codes.Aborted, failed.Err.Error())
	}
	return nil
}

// watchedConn remembers the error of its latest Read.
type watchedConn struct {
	net.Conn
	readErr error
}

func (c *watchedConn) Read(b []byte) (n int, err error) {
	n, c.readErr = c.Conn.Read(b)
	return n, c.readErr
}
