package interp

import (
	"context"
	"slices"

	"peerlab.example/peerlab/internal/testcoord/suite"
	"peerlab.example/peerlab/internal/testcoord/workload"
)

func (f *stepRunner) runMix(ctx context.Context, m *suite.Mix) error {
	peers, release, err := f.workloadPeers(ctx, m.At)
	if err != nil {
		return err
	}
	defer release()
	job := f.placeJob(workload.Job{Settings: m.Settings.V, Peers: peers})
	if err := f.coord.workloads.begin(&job); err != nil {
		return err
	}
	defer f.coord.workloads.end(&job)
	f.signalStarted()
	found := &stackSet{}
	v, err := workload.RunMix(ctx, workloadLab{f.coord, found}, job, &m.Block, f.varsAt)
	f.trace.Details = append(f.trace.Details, slices.Concat(found.all...)...)
	if err != nil {
		return err
	}
	return f.applyVerdict(v)
}
