package peer

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/testkit/need"
	bootstrapv1 "peerlab.example/peerlab/proto/peerlab/bootstrap/v1"
)

func (c *callCounter) List(ctx context.Context, req *bootstrapv1.ListRequest) (*bootstrapv1.ListResponse, error) {
	c.count("List")
	return c.BootstrapServiceServer.List(ctx, req)
}

func (c *callCounter) Renew(ctx context.Context, req *bootstrapv1.RenewRequest) (*bootstrapv1.RenewResponse, error) {
	c.count("Renew")
	return c.BootstrapServiceServer.Renew(ctx, req)
}

func (c *callCounter) Join(ctx context.Context, req *bootstrapv1.JoinRequest) (*bootstrapv1.JoinResponse, error) {
	c.count("Join")
	return c.BootstrapServiceServer.Join(ctx, req)
}

func (c *callCounter) count(method string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.others[method]++
}

// reset forgets all counts.
func (c *callCounter) reset() {
	c.mu.Lock()
	defer c.mu.Unlock()
	clear(c.others)
	clear(c.refills)
}

// TestRefillStorm counts the calls to the bootstrap service in the minute after a peer in the
// roster leaves or crashes. In a lab of any size, only the oldest min_refill_candidates members ask
// for the free place. So the service gets at most 40 calls from a group of any size. This command
// tries a large group, in virtual time:
//
//	PEERLAB_REFILL_STORM=200 go test -run RefillStorm -v ./internal/peer
func TestRefillStorm(t *testing.T) {
	need.Slow(t)
	sizes := []int{20}
	if more, err := strconv.Atoi(os.Getenv("PEERLAB_REFILL_STORM")); err == nil {
		sizes = append(sizes, more)
	}
	for _, n := range sizes {
		t.Run(fmt.Sprintf("one of %d peers leaves", n), func(t *testing.T) {
			inLab(t, func(l *testLab) { refillStorm(l, n, (*testPeer).leave) })
		})
		t.Run(fmt.Sprintf("one of %d peers crashes", n), func(t *testing.T) {
			inLab(t, func(l *testLab) { refillStorm(l, n, (*testPeer).crash) })
		})
	}
}

func refillStorm(l *testLab, n int, end func(*testPeer)) {
	var peers []*testPeer
	for i := range n {
		peers = append(peers, l.joined(fmt.Sprintf("p%03d", i)))
	}
	for _, p := range peers {
		eventually(l.t, func() error {
			if alive := p.Alive(); alive != n {
				return fmt.Errorf("%s sees %d live members, want %d", p.Name(), alive, n)
			}
			return nil
		})
	}
	l.roster("p000", "p001")
	l.calls.reset()
	end(peers[0])
	l.rosterOf(2, "p001", "p002", "p003")
	<-time.After(time.Minute)
	l.calls.mu.Lock()
	defer l.calls.mu.Unlock()
	total := 0
	for name, calls := range l.calls.refills {
		total += calls
		if !slices.Contains([]string{"p000", "p001", "p002", "p003"}, name) {
			l.t.Errorf("%s called Refill, but is not one of the oldest members", name)
		}
	}
	// Peers p000 and p001 were in the roster. The next two are the oldest others.
	if refills := l.calls.refills; refills["p002"] == 0 || refills["p003"] == 0 {
		l.t.Errorf("calls of Refill by peer: %v, want some from p002 and p003", refills)
	}
	// Three members call Refill immediately, and then every 10 s.
	if most := 40; total < 1 || total > most {
		l.t.Errorf("%d calls of Refill, want 1 to %d: %v", total, most, l.calls.refills)
	}
	l.t.Logf("refills %v; other calls in that minute: %v", l.calls.refills, l.calls.others)
}
