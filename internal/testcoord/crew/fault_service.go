package crew

import (
	"context"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/network"
	faultv1 "peerlab.example/peerlab/proto/peerlab/fault/v1"
)

// FaultService lists the faults of Options.Faults for the peers, which cannot notice them.
type FaultService struct {
	faultv1.UnimplementedFaultServiceServer
	Crew *Crew
}

// ListFaults returns the active faults. Their texts do not have the IDs.
func (s FaultService) ListFaults(context.Context, *faultv1.ListFaultsRequest) (*faultv1.ListFaultsResponse, error) {
	var active []network.FaultStatus
	if s.Crew.opt.Faults != nil {
		active = s.Crew.faults.rules.List()
	}
	return &faultv1.ListFaultsResponse{Faults: phrase.Each(active, func(f network.FaultStatus) *faultv1.Fault {
		id := f.Rule.ID
		f.Rule.ID = ""
		return &faultv1.Fault{Rule: &faultv1.Rule{Id: id}, Text: f.Rule.String(), LeftNs: int64(f.Left)}
	})}, nil
}
