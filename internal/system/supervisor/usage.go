package supervisor

import (
	"context"
	"os"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	supervisorv1 "peerlab.example/peerlab/proto/peerlab/supervisor/v1"
)

// ReadGauge implements MachineService. It returns the number of open sockets, or the bytes of
// memory, of a running program and its descendants.
func (m *machine) ReadGauge(_ context.Context, r *supervisorv1.ReadGaugeRequest) (_ *supervisorv1.ReadGaugeResponse, err error) {
	m.mu.Lock()
	tree := m.trees[r.GetId()]
	m.mu.Unlock()
	var value uint64
	switch {
	case tree == nil:
		err = status.Error(codes.NotFound, os.ErrProcessDone.Error())
	case r.GetGauge() == supervisorv1.Gauge_GAUGE_SOCKETS:
		value, err = tree.Sockets()
	case r.GetGauge() == supervisorv1.Gauge_GAUGE_MEMORY:
		value, err = tree.Memory()
	default:
		err = status.Errorf(codes.InvalidArgument, "unknown gauge %d", r.GetGauge())
	}
	return &supervisorv1.ReadGaugeResponse{Value: value}, err
}
