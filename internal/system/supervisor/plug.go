package supervisor

import (
	"context"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"peerlab.example/peerlab/internal/system/plug"
	supervisorv1 "peerlab.example/peerlab/proto/peerlab/supervisor/v1"
)

// SetPlug implements MachineService. It cuts this machine off from all other peers, as if its cable
// were pulled, or connects it again. The coordinator can still reach it.
func (m *machine) SetPlug(_ context.Context, r *supervisorv1.SetPlugRequest) (*supervisorv1.SetPlugResponse, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.kernel {
		return nil, status.Error(codes.FailedPrecondition, "kernel fault injection is not enabled on this supervisor")
	}
	var others []plug.Other
	for key, at := range m.peers {
		// A further address has the key NAME/ADDRESS.
		if name, _, _ := strings.Cut(key, "/"); name != m.Hello.GetName() {
			others = append(others, plug.Host(at))
		}
	}
	if r.GetUnplugged() {
		return &supervisorv1.SetPlugResponse{}, plug.Out(others)
	}
	return &supervisorv1.SetPlugResponse{}, plug.In(others)
}
