package peer

import (
	"context"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"google.golang.org/grpc"

	"peerlab.example/peerlab/internal/testkit/await"
	bootstrapv1 "peerlab.example/peerlab/proto/peerlab/bootstrap/v1"
)

// TestQuietEnd ends a peer while it waits for answers. The calls that it cancels are no reason for
// a warning.
func TestQuietEnd(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]func(*testLab, func(*Config, *Deps)){
		"refill": func(l *testLab, logged func(*Config, *Deps)) {
			p := l.joined("alice", logged, withStuckService)
			<-time.After(time.Minute)
			p.crash()
		},
		"leave": func(l *testLab, logged func(*Config, *Deps)) {
			p := l.joined("alice", logged, withStuckService)
			_ = p.Leave(cancelledAfter(time.Millisecond))
		},
		"lookup": func(l *testLab, logged func(*Config, *Deps)) {
			p := l.peer("alice", logged, l.inZone(&zone{mute: true}, addrA))
			_ = p.Init(cancelledAfter(time.Second), l.t.Logf)
			if err := p.dns.latest().err; err != nil {
				l.t.Errorf("the peer blames DNS: %v", err)
			}
		},
		"later lookup": func(l *testLab, logged func(*Config, *Deps)) {
			z := &zone{addrs: []string{addrA}}
			p := l.joined("alice", logged, l.inZone(z, addrA))
			z.set(true)
			<-time.After(lookupBackoffMin + lookupTimeout/2)
			p.crash()
		},
	} {
		t.Run(name, func(t *testing.T) {
			inLab(t, func(l *testLab) {
				var log await.Output
				test(l, func(_ *Config, d *Deps) { d.Log = zerolog.New(&log).Level(zerolog.WarnLevel) })
				if log.String() != "" {
					t.Errorf("the peer warns: %s", &log)
				}
			})
		})
	}
}

func cancelledAfter(d time.Duration) context.Context {
	ctx, cancel := context.WithCancel(context.Background())
	time.AfterFunc(d, cancel)
	return ctx
}

// stuckService lets peers join, and then does not answer them.
type stuckService struct {
	bootstrapv1.BootstrapServiceClient
}

func withStuckService(_ *Config, d *Deps) { d.Bootstrap = stuckService{d.Bootstrap} }

func (stuckService) Refill(ctx context.Context, _ *bootstrapv1.RefillRequest, _ ...grpc.CallOption) (*bootstrapv1.RefillResponse, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

func (stuckService) Leave(ctx context.Context, _ *bootstrapv1.LeaveRequest, _ ...grpc.CallOption) (*bootstrapv1.LeaveResponse, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}
