package membership

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/network"
)

// TestOnRealSockets runs a group on loopback, with encryption: join, announce, broadcast, leave,
// crash and restart.
func TestOnRealSockets(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	l := &lab{t: t}
	var mu sync.Mutex
	heard := 0
	start := func(name, join string) *Peer {
		t.Helper()
		cfg := DefaultConfig("127.0.0.1:7000")
		cfg.Name, cfg.Group, cfg.Keys = name, "sockets", keys("a")
		cfg.Tuning, _ = Profile("fast")
		tolerant(&cfg)
		cfg.OnBroadcast = func(string, app.Member, uint64, []byte) {
			mu.Lock()
			heard++
			mu.Unlock()
		}
		n, err := Listen(ctx, cfg, network.System(), zerolog.Nop())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = n.Close() })
		if err := n.Start(ctx); err != nil {
			t.Fatal(err)
		}
		if join != "" {
			if joined, err := n.Join(ctx, []string{join}); err != nil || joined != 1 {
				t.Fatalf("joined %d, %v; want 1 and no error", joined, err)
			}
		}
		return n
	}
	has := func(n *Peer, state app.State, name, apps string) func() error {
		return func() error {
			for _, m := range n.Members() {
				if m.Name == name && m.State == state && fmt.Sprint(m.Apps) == apps {
					return nil
				}
			}
			return fmt.Errorf("no %s member %s that runs %s in %+v", state, name, apps, n.Members())
		}
	}
	a := start("alice", "")
	b := start("bob", a.Addr())
	// Alice announces an address that differs from the one that carol uses. This happens with NAT.
	c := start("carol", strings.Replace(a.Addr(), "127.0.0.1", "[::ffff:127.0.0.1]", 1))
	if err := c.SetMeta(ctx, []string{"chat"}); err != nil {
		t.Fatal(err)
	}
	for _, n := range []*Peer{a, b, c} {
		l.eventually(20*time.Second, has(n, app.Alive, "carol", "[chat]"))
		l.eventually(20*time.Second, has(n, app.Alive, "bob", "[]"))
	}
	if err := b.Broadcast("chat", []byte("hello")); err != nil {
		t.Fatal(err)
	}
	l.eventually(20*time.Second, func() error {
		mu.Lock()
		defer mu.Unlock()
		if heard != 2 {
			return fmt.Errorf("%d members heard the broadcast, want 2", heard)
		}
		return nil
	})
	if err := b.Leave(ctx); err != nil && !errors.Is(err, ErrNotSpread) { // it waits only half a second
		t.Fatal(err)
	}
	_ = b.Close()
	l.eventually(20*time.Second, has(a, app.Left, "bob", "[]"))
	_ = c.Close() // a crash, as the others see it
	again := start("carol", a.Addr())
	if err := again.SetMeta(ctx, nil); err != nil {
		t.Fatal(err)
	}
	l.eventually(20*time.Second, has(a, app.Alive, "carol", "[]"))
	fast, _ := Profile("fast") // so that alice soon notices the crash
	if _, err := a.Retune(fast); err != nil {
		t.Fatal(err)
	}
	_ = again.Close()
	l.eventually(20*time.Second, has(a, app.Lost, "carol", "[]"))
	if a.Stats().HealthScore < 0 || a.Tuning().ProbeInterval != 200*time.Millisecond {
		t.Error("want a health score of 0 or more, and a probe interval of 200ms, as in the profile fast")
	}
}

// TestIPv4AndIPv6 runs a group of two members: one has an IPv4 address, the other an IPv6 address.
// A round-trip time shows that packets were answered.
func TestIPv4AndIPv6(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var nodes []*Peer
	for _, addr := range []string{"127.0.0.1:0", "[::1]:0"} {
		cfg := DefaultConfig("127.0.0.1:7000")
		cfg.Name, cfg.BindAddr = addr, addr
		cfg.Tuning, _ = Profile("local")
		tolerant(&cfg)
		n, err := Listen(ctx, cfg, network.System(), zerolog.Nop())
		if err != nil {
			t.Skip("this machine lacks IPv4 or IPv6: ", err)
		}
		t.Cleanup(func() { _ = n.Close() })
		if err := n.Start(ctx); err != nil {
			t.Fatal(err)
		}
		nodes = append(nodes, n)
	}
	if _, err := nodes[1].Join(ctx, []string{nodes[0].Addr()}); err != nil {
		t.Fatal(err)
	}
	for _, n := range nodes {
		(&lab{t: t}).eventually(20*time.Second, func() error {
			for _, m := range n.Members() {
				if !m.Self && m.RTT > 0 {
					return nil
				}
			}
			return fmt.Errorf("%s has no answer from the other: %+v", n.Addr(), n.Members())
		})
	}
}
