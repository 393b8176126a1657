package crew

import (
	"context"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/network"
	faultv1 "peerlab.example/peerlab/proto/peerlab/fault/v1"
)

// FaultService lets peers ask which network faults are active. A peer cannot know that by itself if
// the faults are applied outside it, for example in the kernel.
type FaultService struct {
	faultv1.UnimplementedFaultServiceServer
	Crew *Crew
}

// ListFaults returns the active faults. It reports each ID in its own field, and not in the text.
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
