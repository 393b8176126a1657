package supervisor

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/supervisor/kernel"
	supervisorv1 "peerlab.example/peerlab/proto/peerlab/supervisor/v1"
)

// SetPeers implements MachineService.
func (m *machine) SetPeers(_ context.Context, r *supervisorv1.SetPeersRequest) (*supervisorv1.SetPeersResponse, error) {
	peers := map[string]netip.AddrPort{}
	for name, host := range r.GetPeers() {
		ip, err := netip.ParseAddr(host)
		if err != nil {
			return nil, status.Errorf(codes.InvalidArgument, "address of %s: %v", name, err)
		}
		peers[name] = netip.AddrPortFrom(ip, 0)
	}
	answer := &supervisorv1.SetPeersResponse{}
	if r.GetKernel() {
		if !m.Container {
			return nil, status.Error(codes.PermissionDenied, "its supervisor changes the network only in a container")
		}
		cannotDrop, cannotDelay := kernel.Probe()
		if cannotDrop != nil {
			return nil, cannotDrop
		}
		if err := addHosts(peers); err != nil {
			return nil, fmt.Errorf("add the names of the peers: %w", err)
		}
		if cannotDelay != nil {
			answer.CannotDelay = cannotDelay.Error()
		}
		if at, err := net.ResolveTCPAddr("tcp", r.GetBootstrap()); err == nil { // fails for a URL or a list
			peers[network.Bootstrap] = netip.AddrPortFrom(at.AddrPort().Addr().Unmap(), at.AddrPort().Port())
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.peers, m.kernel = peers, r.GetKernel()
	return answer, nil
}

// addHosts lets all programs look up the names of peers.
func addHosts(peers map[string]netip.AddrPort) error {
	var lines []byte
	for _, name := range slices.Sorted(maps.Keys(peers)) {
		lines = fmt.Appendln(lines, peers[name].Addr(), name)
	}
	file, err := os.OpenFile("/etc/hosts", os.O_APPEND|os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = file.Write(append([]byte("\n"), lines...))
	return errors.Join(err, file.Close())
}

// SetFaults implements MachineService.
func (m *machine) SetFaults(_ context.Context, r *supervisorv1.SetFaultsRequest) (*supervisorv1.SetFaultsResponse, error) {
	rules := make([]network.Rule, len(r.GetRules()))
	for i, text := range r.GetRules() {
		var err error
		if rules[i], err = network.ParseRule(text); err != nil {
			return nil, status.Errorf(codes.InvalidArgument, "%s: %v", text, err)
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.kernel {
		return nil, status.Error(codes.FailedPrecondition, "its kernel makes no faults")
	}
	return &supervisorv1.SetFaultsResponse{}, kernel.Set(m.Hello.GetName(), m.peers, rules)
}

// Dial implements MachineService.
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
	own := host == m.Hello.GetHost() || strings.EqualFold(host, "localhost") || net.ParseIP(host).IsLoopback()
	if !own && m.Hello.GetRestricted() {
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
	Relay(conn, func(b []byte) error { return stream.Send(&supervisorv1.DialResponse{Data: b}) }, stream.Recv)
	return nil
}
