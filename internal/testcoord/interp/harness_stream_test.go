package interp

import (
	"context"
	"io"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	bootstrapv1 "peerlab.example/peerlab/proto/peerlab/bootstrap/v1"
	testcoordv1 "peerlab.example/peerlab/proto/peerlab/testcoord/v1"
)

// This file has the streams of a stage. They are channels, because gRPC would take most of its time.

// channels carry the stream between an actor and the coordinator.
type channels struct {
	actor *actor
	ctx   context.Context //nolint:containedctx // ends with the stream
	up    chan *testcoordv1.AttachRequest
	down  chan *testcoordv1.AttachResponse
}

type peerEnd struct {
	grpc.ClientStream
	*channels
}

type coordinatorEnd struct {
	grpc.ServerStream
	*channels
}

// Attach implements the client of the coordinator.
func (a *actor) Attach(ctx context.Context, _ ...grpc.CallOption) (testcoordv1.CoordinatorService_AttachClient, error) {
	ctx, end := context.WithCancel(ctx)
	c := &channels{a, ctx, make(chan *testcoordv1.AttachRequest), make(chan *testcoordv1.AttachResponse)}
	go func() {
		defer end()
		_ = a.stage.Attach(coordinatorEnd{channels: c})
	}()
	return peerEnd{channels: c}, nil
}

func (peerEnd) Header() (metadata.MD, error)                 { return metadata.MD{}, nil }
func (e peerEnd) CloseSend() error                           { close(e.up); return nil }
func (e peerEnd) Recv() (*testcoordv1.AttachResponse, error) { return receive(e.ctx, e.down) }

func (e peerEnd) Send(m *testcoordv1.AttachRequest) error {
	if e.actor.hangs.Load() {
		return nil
	}
	if batch := m.GetEvents(); batch != nil && e.actor.loses.Load() {
		batch.Missed, batch.Events = uint64(len(batch.GetEvents())), nil
	}
	return transmit(e.ctx, e.up, m)
}

func (coordinatorEnd) SendHeader(metadata.MD) error                { return nil }
func (e coordinatorEnd) Context() context.Context                  { return e.ctx }
func (e coordinatorEnd) Recv() (*testcoordv1.AttachRequest, error) { return receive(e.ctx, e.up) }

// Send lets the end of the run reach a peer that hangs. Otherwise every such run would fail for that.
func (e coordinatorEnd) Send(m *testcoordv1.AttachResponse) error {
	if e.actor.hangs.Load() && m.GetEnd() == nil {
		return nil
	}
	return transmit(e.ctx, e.down, m)
}

func transmit[T any](ctx context.Context, to chan<- T, m T) error {
	select {
	case to <- m:
		return nil
	case <-ctx.Done():
		return io.EOF
	}
}

func receive[T any](ctx context.Context, from <-chan T) (m T, err error) {
	select {
	case m, open := <-from:
		return m, pick(open, nil, io.EOF)
	case <-ctx.Done():
		return m, io.EOF
	}
}

// rosterFeed is a bootstrap service that only tells the size of its roster. A negative size breaks the stream.
type rosterFeed struct {
	bootstrapv1.BootstrapServiceClient
	sizes chan int
}

type sizeStream struct {
	grpc.ClientStream
	next func() (int, error)
}

func (f *rosterFeed) Watch(
	ctx context.Context, _ *bootstrapv1.WatchRequest, _ ...grpc.CallOption,
) (bootstrapv1.BootstrapService_WatchClient, error) {
	return sizeStream{next: func() (int, error) { return receive(ctx, f.sizes) }}, nil
}

func (s sizeStream) Recv() (*bootstrapv1.WatchResponse, error) {
	size, err := s.next()
	if err != nil || size < 0 {
		return nil, io.EOF
	}
	return &bootstrapv1.WatchResponse{Roster: &bootstrapv1.Roster{Count: uint32(size)}}, nil
}
