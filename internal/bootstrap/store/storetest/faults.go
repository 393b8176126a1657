package storetest

import (
	"context"
	"fmt"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"peerlab.example/peerlab/internal/bootstrap"
	bootstrapv1 "peerlab.example/peerlab/proto/peerlab/bootstrap/v1"
)

// Faults breaks and repairs the backend of a store. Its functions return at once.
type Faults struct {
	Down func() // connections end, and new ones are refused
	Slow func() // connections stay open, but nothing is answered
	Up   func() // everything works again
	// Other is a store on the same data without these faults; nil if that is impossible.
	Other bootstrap.Store
}

// checkBackendFaults runs a service over a store whose backend fails. Calls must return the reason
// before their deadline, and must succeed again after the repair.
func checkBackendFaults(t *testing.T, s bootstrap.Store, f Faults) {
	svc := serve(t, s)
	other := svc
	if f.Other != nil {
		other = serve(t, f.Other)
	}
	Roomy(t, svc, "a")
	joined := 0
	next := func(svc *bootstrap.Service) {
		joined++
		mustJoin(t, svc, joined)
	}
	for _, fault := range []struct {
		name   string
		inject func()
	}{{"down", f.Down}, {"slow", f.Slow}, {"down again", f.Down}} {
		fault.inject()
		wantUnavailable(t, "join while the store is "+fault.name, func(ctx context.Context) error {
			_, err := svc.Join(ctx, &bootstrapv1.JoinRequest{Group: "b", Peer: Peer(1)})
			return err
		})
		wantUnavailable(t, "ping while the store is "+fault.name, func(ctx context.Context) error {
			_, err := svc.Ping(ctx, &bootstrapv1.PingRequest{})
			return err
		})
		if f.Other != nil {
			next(other)
		}
		f.Up()
		next(svc)
		next(other)
		resp, err := svc.List(t.Context(), &bootstrapv1.ListRequest{Group: "a"})
		if got := resp.GetRoster().GetCount(); err != nil || int(got) != joined {
			t.Errorf("%d peers after the store was %s, %v; want %d", got, fault.name, err, joined)
		}
		eventually(t, "health after the store was "+fault.name, func() error { return svc.Healthy(t.Context()) })
	}
}

// wantUnavailable checks that a call fails with UNAVAILABLE before its deadline. A busy machine may
// need several tries.
func wantUnavailable(t *testing.T, what string, call func(context.Context) error) {
	t.Helper()
	eventually(t, what, func() error {
		ctx, cancel := context.WithTimeout(t.Context(), 4*time.Second)
		defer cancel()
		err := call(ctx)
		if status.Code(err) != codes.Unavailable || ctx.Err() != nil {
			return fmt.Errorf("got %v (error of the context: %v), want UNAVAILABLE with the reason before the deadline", err, ctx.Err()) //nolint:errorlint // neither is the cause
		}
		return nil
	})
}
