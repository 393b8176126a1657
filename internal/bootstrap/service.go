package bootstrap

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"peerlab.example/peerlab/internal/daemon"
	bootstrapv1 "peerlab.example/peerlab/proto/peerlab/bootstrap/v1"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// Options configures a Service. The zero value is usable.
type Options struct {
	// Log gets messages for users: changes of rosters, and failures of the store.
	Log zerolog.Logger
	// Emit, if set, gets a roster event for each change that this service makes, except renewed
	// leases. It must not block.
	Emit func(*eventv1.Event)
	// Meter may be nil.
	Meter Meter
}

// Service is the gRPC server of the bootstrap service. For each group of peers it serves a roster:
// a short list of peers through which newcomers join. Each entry has a lease, which its peer must
// renew. All state is in the Store, so several services may share a store.
type Service struct {
	bootstrapv1.UnimplementedBootstrapServiceServer

	store Store
	emit  func(*eventv1.Event)
	meter Meter
	log   zerolog.Logger
	// storeErrLog logs errors of the store. It is rate-limited, because every request may fail.
	storeErrLog zerolog.Logger

	ctx    context.Context // ends with Close
	cancel context.CancelFunc
	tasks  sync.WaitGroup
	// upSince is when the service started, or when its store last failed. Peers get one lease from
	// then to renew theirs. It is nil if Start was not called.
	upSince atomic.Pointer[time.Time]

	mu sync.Mutex
	// waiting has the changes that wait for the store, by group. One worker goroutine per group
	// stores them, and the group has a key for as long as that worker runs. It is guarded by mu.
	waiting map[string][]*changeRequest
	idle    *sync.Cond    // on mu; signalled when a worker ends
	changed chan struct{} // guarded by mu; closed and replaced when this service has changed a roster
}

// NewService returns a service that uses store. The caller closes the store.
func NewService(store Store, o Options) *Service {
	s := &Service{
		store: store,
		emit:  o.Emit,
		meter: cmp.Or[Meter](o.Meter, noMeter{}),
		log:   o.Log.With().Str("component", "bootstrap").Logger(),

		waiting: make(map[string][]*changeRequest),
		changed: make(chan struct{}),
	}
	s.storeErrLog = s.log.Sample(&zerolog.BurstSampler{Burst: 1, Period: 10 * time.Minute})
	s.idle = sync.NewCond(&s.mu)
	s.ctx, s.cancel = context.WithCancel(context.Background())
	return s
}

// OperatorMethods returns the methods that only operators may call if the service requires tokens.
// These methods change a whole group, not only the caller's own entry.
func OperatorMethods() []string {
	return []string{bootstrapv1.BootstrapService_Reset_FullMethodName, bootstrapv1.BootstrapService_UpdateConfig_FullMethodName}
}

// Start begins to drop expired leases in the background. Peers that are already in the store could
// not renew their leases while the service was down, so they get one lease period from now to do
// so. Therefore call Start before the first request.
func (s *Service) Start() {
	s.upSince.Store(new(time.Now()))
	s.tasks.Go(s.sweep)
}

// Close ends all watches and the background work, and waits for running changes. Calls that read or
// change a roster still work until the store is closed. Close is idempotent. Call it before you
// stop the gRPC server gracefully, because the server waits for the watches.
func (s *Service) Close() error {
	s.cancel()
	s.tasks.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	for len(s.waiting) > 0 {
		s.idle.Wait()
	}
	return nil
}

// Healthy returns nil when the service can make changes.
func (s *Service) Healthy(ctx context.Context) error {
	if s.ctx.Err() != nil {
		return ErrClosed
	}
	return s.callStore(ctx, "healthy", s.store.Healthy)
}

// Ping implements bootstrapv1.BootstrapServiceServer, like the methods below.
func (s *Service) Ping(ctx context.Context, _ *bootstrapv1.PingRequest) (*bootstrapv1.PingResponse, error) {
	if err := s.Healthy(ctx); err != nil {
		return nil, s.toStatus(err)
	}
	return &bootstrapv1.PingResponse{}, nil
}

// Join adds a peer if there is room.
func (s *Service) Join(ctx context.Context, req *bootstrapv1.JoinRequest) (*bootstrapv1.JoinResponse, error) {
	r, err := s.join(ctx, req.GetGroup(), "peer", req.GetPeer())
	return &bootstrapv1.JoinResponse{Roster: r, Held: Held(r, req.GetPeer().GetId())}, err
}

// Refill adds a peer that is already a live member of the group, and wants a slot in the roster
// that has become free. It follows the same rules as Join.
func (s *Service) Refill(ctx context.Context, req *bootstrapv1.RefillRequest) (*bootstrapv1.RefillResponse, error) {
	r, err := s.join(ctx, req.GetGroup(), "candidate", req.GetCandidate())
	return &bootstrapv1.RefillResponse{Roster: r, Held: Held(r, req.GetCandidate().GetId())}, err
}

// join validates p and adds it to the roster if there is room. field is the name of p in the
// request, for error messages.
func (s *Service) join(ctx context.Context, group, field string, p *bootstrapv1.Peer) (*bootstrapv1.Roster, error) {
	var v violations
	v.peer(field, p)
	return s.change(ctx, group, v, func(r *bootstrapv1.Roster, now time.Time) *bootstrapv1.Roster { return Join(r, p, now) })
}

// Leave removes a peer.
func (s *Service) Leave(ctx context.Context, req *bootstrapv1.LeaveRequest) (*bootstrapv1.LeaveResponse, error) {
	var v violations
	v.id("id", req.GetId())
	r, err := s.change(ctx, req.GetGroup(), v, func(r *bootstrapv1.Roster, now time.Time) *bootstrapv1.Roster {
		return Leave(r, req.GetId(), now)
	})
	return &bootstrapv1.LeaveResponse{Roster: r}, err
}

// Renew extends a lease.
func (s *Service) Renew(ctx context.Context, req *bootstrapv1.RenewRequest) (*bootstrapv1.RenewResponse, error) {
	var v violations
	v.id("id", req.GetId())
	r, err := s.change(ctx, req.GetGroup(), v, func(r *bootstrapv1.Roster, now time.Time) *bootstrapv1.Roster {
		return Renew(r, req.GetId(), now)
	})
	return &bootstrapv1.RenewResponse{Roster: r, Held: Held(r, req.GetId())}, err
}

// Reset empties the roster.
func (s *Service) Reset(ctx context.Context, req *bootstrapv1.ResetRequest) (*bootstrapv1.ResetResponse, error) {
	r, err := s.change(ctx, req.GetGroup(), nil, func(r *bootstrapv1.Roster, _ time.Time) *bootstrapv1.Roster {
		return Reset(r)
	})
	return &bootstrapv1.ResetResponse{Roster: r}, err
}

// UpdateConfig changes some fields of the configuration.
func (s *Service) UpdateConfig(ctx context.Context, req *bootstrapv1.UpdateConfigRequest) (*bootstrapv1.UpdateConfigResponse, error) {
	var v violations
	set := v.config(req.GetConfig(), req.GetUpdateMask())
	r, err := s.change(ctx, req.GetGroup(), v, func(r *bootstrapv1.Roster, now time.Time) *bootstrapv1.Roster {
		return UpdateConfig(r, set, now)
	})
	return &bootstrapv1.UpdateConfigResponse{Roster: r}, err
}

// List returns the roster, unless the caller already has its revision.
func (s *Service) List(ctx context.Context, req *bootstrapv1.ListRequest) (*bootstrapv1.ListResponse, error) {
	r, err := s.current(ctx, req.GetGroup())
	if known := req.GetKnownRevision(); known != 0 && known == r.GetRevision() {
		r = nil
	}
	return &bootstrapv1.ListResponse{Roster: r}, err
}

// GetConfig returns the configuration of a group.
func (s *Service) GetConfig(ctx context.Context, req *bootstrapv1.GetConfigRequest) (*bootstrapv1.GetConfigResponse, error) {
	r, err := s.current(ctx, req.GetGroup())
	return &bootstrapv1.GetConfigResponse{Config: r.GetConfig()}, err
}

// current returns the roster of a group without ended leases.
func (s *Service) current(ctx context.Context, group string) (*bootstrapv1.Roster, error) {
	group, v := checkGroup(group)
	if err := v.err(); err != nil {
		return nil, err
	}
	return s.answer(s.loadLive(ctx, group))
}

// change validates the name of a group, and applies rule to its roster. others lists the invalid
// fields that the caller found in the rest of the request. If anything is invalid, nothing changes.
func (s *Service) change(ctx context.Context, group string, others violations, rule changeFunc) (*bootstrapv1.Roster, error) {
	group, v := checkGroup(group)
	if err := append(v, others...).err(); err != nil {
		return nil, err
	}
	return s.answer(s.apply(ctx, group, rule))
}

// answer prepares a result of the store for the caller. An error becomes a gRPC status. The roster
// of an unknown group gets the default configuration.
func (s *Service) answer(r *bootstrapv1.Roster, err error) (*bootstrapv1.Roster, error) {
	switch {
	case err != nil:
		return nil, s.toStatus(err)
	case r.GetConfig() == nil:
		return &bootstrapv1.Roster{Group: r.GetGroup(), Revision: r.GetRevision(), Config: DefaultConfig()}, nil
	}
	return r, nil
}

// announce logs and emits a change, unless only leases were renewed.
func (s *Service) announce(before, after *bootstrapv1.Roster) {
	same := func(a, b *bootstrapv1.Peer) bool { return a.GetId() == b.GetId() }
	if slices.EqualFunc(before.GetPeers(), after.GetPeers(), same) && proto.Equal(configOf(before), configOf(after)) {
		return
	}
	e := &eventv1.Roster{Group: after.GetGroup(), Revision: after.GetRevision(), Size: after.GetCount(), MaxPeers: configOf(after).GetMaxPeers()}
	for _, p := range after.GetPeers() {
		e.Peers = append(e.Peers, p.GetName())
	}
	s.log.Info().Str("group", e.GetGroup()).Uint64("revision", e.GetRevision()).Uint32("size", e.GetSize()).Msg("roster changed")
	if s.emit != nil {
		s.emit(&eventv1.Event{What: &eventv1.Event_Roster{Roster: e}})
	}
}

// toStatus converts an error of the store to a gRPC status.
func (s *Service) toStatus(err error) error {
	switch {
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return status.FromContextError(err).Err()
	case errors.Is(err, ErrTooManyGroups):
		s.meter.LimitHit(limitGroups)
		return daemon.Exceeded(limitGroups, 0, err.Error())
	case errors.Is(err, ErrTooLarge):
		return status.Error(codes.ResourceExhausted, err.Error())
	case !errors.Is(err, ErrClosed):
		s.storeErrLog.Error().Err(err).Msg("store failed")
	}
	return status.Error(codes.Unavailable, err.Error())
}
