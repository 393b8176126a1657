package supervisor

import (
	"context"
	"net/netip"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	"peerlab.example/peerlab/internal/system/meter"
	supervisorv1 "peerlab.example/peerlab/proto/peerlab/supervisor/v1"
)

// serverAddr returns the address of the server of a gRPC stream, given the stream's context. It
// returns the zero value if the stream does not use TCP.
func serverAddr(stream context.Context) (addr netip.AddrPort) {
	if p, ok := peer.FromContext(stream); ok {
		addr, _ = netip.ParseAddrPort(p.Addr.String())
	}
	return addr
}

// CountTraffic implements MachineService. It returns what this machine has sent and received since
// the first call, without the traffic of the coordinator.
func (m *machine) CountTraffic(context.Context, *supervisorv1.CountTrafficRequest) (_ *supervisorv1.CountTrafficResponse, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.kernel {
		return nil, status.Error(codes.FailedPrecondition, "traffic counting is not enabled on this supervisor")
	}
	if m.meter == nil {
		if m.meter, err = meter.Start(m.peers[m.Hello.GetName()].Addr(), m.coordinator); err != nil {
			return nil, err
		}
	}
	t, err := m.meter.Read()
	if err == nil {
		t, err = m.device.AfterUplink(t)
	}
	return &supervisorv1.CountTrafficResponse{
		SentBytes: t.SentBytes, SentPackets: t.SentPackets, ReceivedBytes: t.ReceivedBytes, ReceivedPackets: t.ReceivedPackets,
	}, err
}
