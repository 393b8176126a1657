package supervised

import (
	"context"
	"errors"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"peerlab.example/peerlab/internal/network"
	supervisorv1 "peerlab.example/peerlab/proto/peerlab/supervisor/v1"
)

// traffic returns what a peer has sent and received. It is used for third-party servers, which do
// not count that themselves, so it asks the supervisor on their machine for the kernel's counters.
func (all *machines) traffic(ctx context.Context, name string) (network.Traffic, error) {
	ctx, stop := context.WithTimeout(ctx, callTimeout)
	defer stop()
	t, err := all.byName[name].client.CountTraffic(ctx, &supervisorv1.CountTrafficRequest{})
	if status.Code(err) == codes.Unimplemented {
		return network.Traffic{}, errors.New("its supervisor is an older peerlab, which cannot count traffic; upgrade it")
	}
	return network.Traffic{
		SentBytes: t.GetSentBytes(), SentPackets: t.GetSentPackets(),
		ReceivedBytes: t.GetReceivedBytes(), ReceivedPackets: t.GetReceivedPackets(),
	}, callError(err)
}

// checkMeter returns an error if a machine cannot count the traffic that the suite needs. It skips
// the check in an interactive session, where only the commands that need the counters should fail.
func (all *machines) checkMeter(ctx context.Context, name string) error {
	if !all.kernelFaults || !all.job.Suite.NeedsMeter() || all.job.Suites.Prompt {
		return nil
	}
	_, err := all.traffic(ctx, name)
	return err
}
