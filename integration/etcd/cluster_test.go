package etcd

import (
	"cmp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"go.etcd.io/etcd/server/v3/embed"

	"peerlab.example/peerlab/internal/bootstrap"
	"peerlab.example/peerlab/internal/bootstrap/store/etcd"
	"peerlab.example/peerlab/internal/bootstrap/store/storetest"
	bootstrapv1 "peerlab.example/peerlab/proto/peerlab/bootstrap/v1"
)

// TestKilledMember kills one of three etcd members while two replicas of the service write. All
// joins must succeed, and none may be lost.
func TestKilledMember(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name   string
		leader bool
	}{{"the leader", true}, {"a follower", false}} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			if testing.Short() && !tt.leader {
				t.Skip("a cluster of three takes memory")
			}
			members := startCluster(t, 3)
			killUnderLoad(t, members, victim(t, members, tt.leader))
		})
	}
}

// victim returns the leader, or another member if leader is false.
func victim(t *testing.T, members []*member, leader bool) *member {
	t.Helper()
	c := dialEtcd(t, members[0].Client)
	for _, m := range members {
		st, err := c.Status(t.Context(), m.Client)
		if err != nil {
			t.Fatal(err)
		}
		if (st.Leader == st.Header.MemberId) == leader {
			return m
		}
	}
	t.Fatal("there is no such member")
	return nil
}

func killUnderLoad(t *testing.T, members []*member, doomed *member) {
	const writers, peers, before = 8, 400, 100 // the kill follows after `before` successful joins
	var cfg etcd.Config
	for _, m := range members {
		cfg.Endpoints = append(cfg.Endpoints, m.Client)
	}
	replicas := []*bootstrap.Service{service(t, cfg), service(t, cfg)}
	storetest.Roomy(t, replicas[0], "a")
	var count atomic.Int64
	killed := make(chan struct{})
	var wg sync.WaitGroup
	for w := range writers {
		wg.Go(func() {
			for i := w; i < peers; i += writers {
				join(t, replicas[w%2], "a", i)
				if count.Add(1) == before {
					go func() {
						defer close(killed)
						doomed.kill()
					}()
				}
			}
		})
	}
	wg.Wait()
	<-killed
	for i, svc := range replicas {
		r := list(t, svc, "a")
		for n := range peers {
			if !bootstrap.Held(r, storetest.Peer(n).GetId()) {
				t.Errorf("replica %d has lost peer %d", i, n)
			}
		}
	}
}

// TestMemberWithoutLeader checks that no call fails although one endpoint is a member that has lost
// contact with its cluster.
func TestMemberWithoutLeader(t *testing.T) {
	t.Parallel()
	lonely := startCluster(t, 2)
	lonely[1].kill()
	svc := service(t, etcd.Config{Endpoints: []string{lonely[0].Client, startServer(t)}})
	storetest.Roomy(t, svc, "a")
	for i := range 10 {
		if _, err := svc.Join(t.Context(), &bootstrapv1.JoinRequest{Group: "a", Peer: storetest.Peer(i)}); err != nil {
			t.Errorf("join %d: %v", i, err)
		}
	}
}

// TestLearner checks that no call fails although one endpoint is a learner, which refuses them all.
func TestLearner(t *testing.T) {
	t.Parallel()
	voter := startServer(t)
	m := newMembers(t, 1)[0]
	added, err := dialEtcd(t, voter).MemberAddAsLearner(t.Context(), []string{"http://" + m.Peer})
	if err != nil {
		t.Fatal(err)
	}
	m.Name = "learner"
	var all []string
	for _, other := range added.Members {
		all = append(all, cmp.Or(other.Name, m.Name)+"="+other.PeerURLs[0])
	}
	m.Cluster = strings.Join(all, ",")
	cfg := m.config()
	cfg.ClusterState = embed.ClusterStateFlagExisting
	learner, err := serve(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(learner.Close)

	wantRefused(t, etcd.Config{Endpoints: []string{m.Client}}, "rpc not supported for learner")
	s := open(t, etcd.Config{Endpoints: []string{m.Client, voter}})
	for range 20 {
		if err := s.Healthy(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
}
