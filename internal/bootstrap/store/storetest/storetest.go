// Package storetest checks that a bootstrap store behaves like the one in package memory:
//
//	func TestStore(t *testing.T) {
//		storetest.Run(t, storetest.Stores{
//			Open: func(t *testing.T, maxGroups int) bootstrap.Store { return memory.New(maxGroups) },
//		})
//	}
package storetest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/testing/protocmp"
	"google.golang.org/protobuf/types/known/durationpb"

	"peerlab.example/peerlab/internal/bootstrap"
	"peerlab.example/peerlab/internal/bootstrap/store/memory"
	bootstrapv1 "peerlab.example/peerlab/proto/peerlab/bootstrap/v1"
)

// Stores creates the stores to test. Each call uses new, empty data.
type Stores struct {
	// Open returns a store for at most maxGroups groups; 0 means the default.
	Open func(t *testing.T, maxGroups int) bootstrap.Store
	// Replicas returns two stores on the same data, which must behave like one. It may be nil.
	Replicas func(t *testing.T) (first, second bootstrap.Store)
	// Breakable returns a store and the functions that break its backend. It may be nil.
	Breakable func(t *testing.T) (bootstrap.Store, Faults)
}

// Run runs all checks.
func Run(t *testing.T, stores Stores) {
	t.Run("random changes", func(t *testing.T) {
		t.Parallel()
		const maxGroups = 3
		randomChanges(t, stores.Open(t, maxGroups), memory.New(maxGroups))
	})
	t.Run("200 joins from 32 clients", func(t *testing.T) {
		t.Parallel()
		if stores.Replicas == nil {
			s := stores.Open(t, 0)
			manyJoins(t, s, s)
			return
		}
		first, second := stores.Replicas(t)
		manyJoins(t, first, second)
	})
	t.Run("ended context and close", func(t *testing.T) {
		t.Parallel()
		checkCancelAndClose(t, stores.Open(t, 0))
	})
	if stores.Breakable != nil {
		t.Run("faults", func(t *testing.T) {
			t.Parallel()
			s, f := stores.Breakable(t)
			checkBackendFaults(t, s, f)
		})
	}
}

// randomChanges makes the same changes to a store and to a model of it, and compares all results.
// Half of the changes are for a wrong revision. There are more groups than the stores may hold.
func randomChanges(t *testing.T, s, model bootstrap.Store) {
	random := rand.New(rand.NewPCG(1, 1))
	for i := range 100 {
		group := fmt.Sprint("group", random.IntN(5))
		want, _ := model.Load(t.Context(), group)
		got, err := s.Load(t.Context(), group)
		if diff := cmp.Diff(want, got, protocmp.Transform()); err != nil || diff != "" {
			t.Fatalf("before change %d: load %s: %v (-want +got):\n%s", i, group, err, diff)
		}
		next := bootstrap.Reset(want)
		if next == want { // it had no peers
			next = bootstrap.Join(want, Peer(i), time.Now())
		}
		revision := want.GetRevision()
		switch random.IntN(4) {
		case 0:
			revision--
		case 1:
			revision++
		}
		wantErr := model.CompareAndSwap(t.Context(), group, revision, next)
		if err := s.CompareAndSwap(t.Context(), group, revision, next); !errors.Is(err, wantErr) {
			t.Fatalf("change %d: swap %s from revision %d to %v: %v, want %v", i, group, revision, next, err, wantErr)
		}
		if diff := cmp.Diff(All(t, model), All(t, s), protocmp.Transform()); diff != "" {
			t.Fatalf("after change %d: all rosters (-want +got):\n%s", i, diff)
		}
	}
	if err := s.Healthy(t.Context()); err != nil {
		t.Errorf("healthy: %v", err)
	}
}

// checkCancelAndClose checks the errors after the end of a context, and after Close.
func checkCancelAndClose(t *testing.T, s bootstrap.Store) {
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	wantErrors(ended, t, s, context.Canceled)
	if r, err := s.Load(t.Context(), "a"); err != nil || r.GetRevision() != 0 {
		t.Errorf("after a swap with a canceled context: %v, %v; want revision 0", r, err)
	}
	for range 2 {
		if err := s.Close(); err != nil {
			t.Errorf("close: %v", err)
		}
	}
	wantErrors(t.Context(), t, s, bootstrap.ErrClosed)
}

// wantErrors checks that all calls return an error.
func wantErrors(ctx context.Context, t *testing.T, s bootstrap.Store, want error) {
	t.Helper()
	_, loading := s.Load(ctx, "a")
	_, listing := s.All(ctx)
	next := bootstrap.Join(&bootstrapv1.Roster{Group: "a"}, Peer(1), time.Now())
	for what, err := range map[string]error{
		"load": loading, "all": listing, "healthy": s.Healthy(ctx), "swap": s.CompareAndSwap(ctx, "a", 0, next),
	} {
		if !errors.Is(err, want) {
			t.Errorf("%s: %v, want %v", what, err, want)
		}
	}
}

// All returns the rosters of all groups by name.
func All(t *testing.T, s bootstrap.Store) map[string]*bootstrapv1.Roster {
	t.Helper()
	rosters, err := s.All(t.Context())
	if err != nil {
		t.Errorf("all rosters: %v", err)
	}
	groups := make(map[string]*bootstrapv1.Roster)
	for _, r := range rosters {
		groups[r.GetGroup()] = r
	}
	return groups
}

// Peer returns peer number i, without labels.
func Peer(i int) *bootstrapv1.Peer {
	return &bootstrapv1.Peer{
		Id:   fmt.Sprintf("00000000-0000-4000-8000-%012d", i),
		Name: fmt.Sprintf("peer%d", i),
		Host: "127.0.0.1",
		Port: uint32(i%65535) + 1, //nolint:gosec // a port
	}
}

// manyJoins runs a service over each of two stores on the same data. 32 clients join 200 peers, and
// then both services must have exactly these peers.
func manyJoins(t *testing.T, first, second bootstrap.Store) {
	const clients, peers = 32, 200
	services := []*bootstrap.Service{serve(t, first), serve(t, second)}
	Roomy(t, services[0], "a")
	var joining sync.WaitGroup
	for c := range clients {
		joining.Go(func() {
			for i := c; i < peers; i += clients {
				mustJoin(t, services[c%2], i)
			}
		})
	}
	joining.Wait()
	for i, s := range services {
		resp, err := s.List(t.Context(), &bootstrapv1.ListRequest{Group: "a"})
		if err != nil {
			t.Fatal(err)
		}
		r := resp.GetRoster()
		for p := range peers {
			if !bootstrap.Held(r, Peer(p).GetId()) {
				t.Errorf("service %d has lost peer %d", i, p)
			}
		}
		if len(r.GetPeers()) != peers || r.GetRevision() < peers+1 {
			t.Errorf("service %d has %d peers at revision %d, want %d peers and a revision above %[4]d", i, len(r.GetPeers()), r.GetRevision(), peers)
		}
	}
}

// serve runs a service over a store until the test ends.
func serve(t *testing.T, s bootstrap.Store) *bootstrap.Service {
	t.Helper()
	svc := bootstrap.NewService(s, bootstrap.Options{})
	t.Cleanup(func() {
		if err := errors.Join(svc.Close(), s.Close()); err != nil {
			t.Error(err)
		}
	})
	return svc
}

// Roomy gives a group as many slots as possible, and leases that do not end during a test.
func Roomy(t testing.TB, svc *bootstrap.Service, group string) {
	t.Helper()
	config := &bootstrapv1.Config{MaxPeers: bootstrap.MaxPeers, Lease: durationpb.New(time.Hour)}
	eventually(t, "free a slot in group "+group, func() error {
		_, err := svc.UpdateConfig(t.Context(), &bootstrapv1.UpdateConfigRequest{Group: group, Config: config})
		return err
	})
}

// mustJoin adds a peer to group a.
func mustJoin(t *testing.T, svc *bootstrap.Service, i int) {
	t.Helper()
	eventually(t, fmt.Sprint("join ", i), func() error {
		resp, err := svc.Join(t.Context(), &bootstrapv1.JoinRequest{Group: "a", Peer: Peer(i)})
		if err == nil && !resp.GetHeld() {
			return errors.New("the peer is not in the roster")
		}
		return err
	})
}

// eventually calls f until it succeeds, for at most a minute.
func eventually(t testing.TB, what string, f func() error) {
	t.Helper()
	for begin := time.Now(); ; {
		err := f()
		if err == nil {
			return
		}
		if time.Since(begin) > time.Minute {
			t.Errorf("%s: %v", what, err)
			return
		}
	}
}

// FreeAddr returns a free address of 127.0.0.1 for a server that cannot take a listener. The port
// is below the ephemeral range, so the system does not give it to another program before the server
// starts.
func FreeAddr(t testing.TB) string {
	t.Helper()
	for {
		l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", fmt.Sprintf("127.0.0.1:%d", 10_000+rand.IntN(22_000)))
		if err == nil {
			_ = l.Close()
			return l.Addr().String()
		}
	}
}
