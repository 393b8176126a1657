package workbench

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"peerlab.example/peerlab/internal/bootstrap"
	"peerlab.example/peerlab/internal/bootstrap/store/memory"
	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/network"
	bootstrapv1 "peerlab.example/peerlab/proto/peerlab/bootstrap/v1"
)

// Bootstrap is the bootstrap service of a run, at a fixed address. Suites can stop and wipe it.
type Bootstrap struct {
	config      daemon.ServerConfig
	addr        string
	releasePort func()       // ends the reservation of addr's port
	delay       atomic.Int64 // nanoseconds before each answer

	mu    sync.Mutex
	store *memory.Store // guarded by mu; outlives the service
	stop  func() error  // guarded by mu; nil while the service is stopped
}

// StartBootstrap starts the service with an empty store. listen is host:port. Port 0 picks a free
// port, which stays the same after a restart.
func StartBootstrap(ctx context.Context, listen string, c daemon.ServerConfig) (*Bootstrap, error) {
	s := &Bootstrap{config: c, store: memory.New(0)}
	s.addr, s.releasePort = network.ReservePort(c.Network, listen)
	s.config.Role, s.config.Name, s.config.Before = "bootstrap", "bootstrap", s.wait
	addr, err := s.start(ctx)
	if err != nil {
		s.releasePort()
	}
	s.addr = addr
	return s, err
}

// Addr is host:port of the service, also while it is stopped.
func (s *Bootstrap) Addr() string { return s.addr }

// Start starts the service again with the content of its store.
func (s *Bootstrap) Start(ctx context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stop != nil {
		return errors.New("the bootstrap service is already running")
	}
	_, err := s.start(ctx)
	return err
}

// start starts the service and returns its address. The lock is held.
func (s *Bootstrap) start(ctx context.Context) (addr string, err error) {
	c := s.config
	c.Events = event.New("bootstrap", event.Keep)
	service := bootstrap.NewService(s.store, bootstrap.Options{Log: c.Log, Emit: c.Events.Emit})
	server := daemon.NewServer(c)
	bootstrapv1.RegisterBootstrapServiceServer(server, service)
	service.Start()
	if err := server.Start(ctx, s.addr); err != nil {
		return "", fmt.Errorf("bootstrap service: %w", errors.Join(err, service.Close()))
	}
	server.SetServing(true) // an in-memory store is always healthy
	s.stop = func() error {
		s.stop = nil
		server.Drain()
		return errors.Join(service.Close(), server.Close())
	}
	return server.Addr(), nil
}

// Stop ends the service: connections to it are refused.
func (s *Bootstrap) Stop(context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stop == nil {
		return errors.New("the bootstrap service is already stopped")
	}
	return s.stop()
}

// Slow delays each answer by d.
func (s *Bootstrap) Slow(_ context.Context, d time.Duration) error {
	s.delay.Store(int64(d))
	return nil
}

// Wipe makes the service forget all groups, their configuration and their revisions, as if its disk
// were lost. A running service continues to run.
func (s *Bootstrap) Wipe(ctx context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	running := s.stop != nil
	err := s.close()
	s.store = memory.New(0)
	if err == nil && running {
		_, err = s.start(ctx)
	}
	return err
}

// Close ends the service and its store.
func (s *Bootstrap) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	defer s.releasePort()
	return s.close()
}

func (s *Bootstrap) close() (err error) {
	if s.stop != nil {
		err = s.stop()
	}
	return errors.Join(err, s.store.Close())
}

// wait waits for the delay of Slow, or until ctx ends.
func (s *Bootstrap) wait(ctx context.Context) {
	if d := time.Duration(s.delay.Load()); d > 0 {
		_ = sleep.For(ctx, d)
	}
}
