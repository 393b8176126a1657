package bootstrap

import (
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	bootstrapv1 "peerlab.example/peerlab/proto/peerlab/bootstrap/v1"
)

// replicaPollInterval is how often a Watch looks for changes by other services on the same store.
const replicaPollInterval = time.Second

// Watch streams the roster: the current one at once, then the newest after each change. While the
// store fails, the stream waits.
func (s *Service) Watch(req *bootstrapv1.WatchRequest, stream grpc.ServerStreamingServer[bootstrapv1.WatchResponse]) error {
	ctx := stream.Context()
	var last *bootstrapv1.Roster
	for {
		s.mu.Lock()
		changed := s.changed
		s.mu.Unlock()
		r, err := s.current(ctx, req.GetGroup())
		switch {
		case err != nil && last == nil:
			return err
		case err == nil && (last == nil || r.GetRevision() > last.GetRevision()):
			last = r
			if err := stream.Send(&bootstrapv1.WatchResponse{Roster: r}); err != nil {
				return err
			}
		}
		select {
		case <-changed:
		case <-time.After(replicaPollInterval):
		case <-ctx.Done():
			return s.toStatus(ctx.Err())
		case <-s.ctx.Done():
			return status.Error(codes.Unavailable, "the bootstrap service is shutting down")
		}
	}
}
