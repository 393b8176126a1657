package membership

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/network"
)

// lab is a group of nodes on an in-memory network. With inLab, it runs in virtual time.
type lab struct {
	t       testing.TB
	net     *splitNetwork
	profile string
	next    int
}

// peer is a Peer that records its events and broadcasts.
type peer struct {
	*Peer
	lab *lab
	ip  string

	mu    sync.Mutex
	saw   []string // guarded by mu; such as "joined bob"
	heard []string // guarded by mu; such as "chat bob hello": application, sender, payload
}

func newLab(t testing.TB, profile string) *lab {
	l := &lab{t: t, net: &splitNetwork{Memory: network.NewMemory()}, profile: profile}
	t.Cleanup(func() {
		for _, f := range l.net.faults {
			_ = f.Close()
		}
	})
	return l
}

// splitNetwork is a network in memory that partitions can split. Each host has its own faults,
// whose rules name hosts by IP address.
type splitNetwork struct {
	*network.Memory
	faults []*network.Faults
	groups [][]string // of the current partition
}

func (s *splitNetwork) Host(ip string) network.Network {
	f := network.NewFaults(s.Memory.Host(ip), 1)
	f.Bind(ip, network.HostOf, nil)
	s.faults = append(s.faults, f)
	s.Partition(s.groups...)
	return f
}

// Partition replaces the current partition. Hosts that are in no group form another one.
func (s *splitNetwork) Partition(groups ...[]string) {
	s.groups = groups
	for _, f := range s.faults {
		f.HealAll()
		if len(groups) > 0 {
			_, _ = f.Set(network.Fault{Kind: network.Partition, Groups: append(groups[:len(groups):len(groups)], []string{network.Others})})
		}
	}
}

func (s *splitNetwork) Heal() { s.Partition() }

// prepare returns a peer that listens at its own IP address but is not started.
func (l *lab) prepare(name string, change ...func(*Config)) *peer {
	l.t.Helper()
	next := l.next + 1
	return l.prepareAt(fmt.Sprintf("10.0.%d.%d", next/250, next%250+1), name, change...)
}

func (l *lab) prepareAt(ip, name string, change ...func(*Config)) *peer {
	l.t.Helper()
	l.next++
	p := &peer{lab: l, ip: ip}
	cfg := DefaultConfig(p.ip + ":7000")
	cfg.Name = name
	cfg.JoinedAt = cfg.JoinedAt.Add(time.Duration(l.next - 1000)) // makes the first node the oldest
	cfg.BindAddr = p.ip + ":0"
	cfg.Tuning, _ = Profile(l.profile)
	cfg.OnEvent = func(e app.MemberEvent) {
		p.mu.Lock()
		p.saw = append(p.saw, string(e.Change)+" "+e.Member.Name)
		p.mu.Unlock()
	}
	cfg.OnBroadcast = func(application string, from app.Member, _ uint64, payload []byte) {
		p.mu.Lock()
		p.heard = append(p.heard, application+" "+from.Name+" "+string(payload))
		p.mu.Unlock()
	}
	for _, f := range change {
		f(&cfg)
	}
	n, err := Listen(l.t.Context(), cfg, l.net.Host(p.ip), zerolog.Nop())
	if err != nil {
		l.t.Fatal(err)
	}
	p.Peer = n
	l.t.Cleanup(func() { _ = n.Close() })
	return p
}

func (l *lab) start(name string, change ...func(*Config)) *peer {
	l.t.Helper()
	return l.run(l.prepare(name, change...))
}

func (l *lab) startAt(ip, name string, change ...func(*Config)) *peer {
	l.t.Helper()
	return l.run(l.prepareAt(ip, name, change...))
}

func (l *lab) run(p *peer) *peer {
	l.t.Helper()
	if err := p.Start(l.t.Context()); err != nil {
		l.t.Fatal(err)
	}
	return p
}

// group starts nodes with these names. All others join the first.
func (l *lab) group(names ...string) []*peer {
	l.t.Helper()
	var peers []*peer
	for _, name := range names {
		p := l.start(name)
		peers = append(peers, p)
		p.join(peers[0])
	}
	for _, p := range peers {
		l.eventually(30*time.Second, func() error { return p.sees(app.Alive, names...) })
	}
	return peers
}

func (p *peer) join(at *peer) {
	p.lab.t.Helper()
	if _, err := p.Join(context.Background(), []string{at.Addr()}); err != nil {
		p.lab.t.Fatal(err)
	}
}

// kill simulates a crash of the peer.
func (p *peer) kill() {
	p.lab.net.Kill(p.ip)
	_ = p.Close()
}

// eventually waits until check returns nil. It fails the test after the limit.
func (l *lab) eventually(limit time.Duration, check func() error) {
	l.t.Helper()
	end := time.Now().Add(limit)
	for {
		err := check()
		if err == nil {
			return
		}
		if time.Now().After(end) {
			l.t.Fatalf("after %s: %v", limit, err)
		}
		<-time.After(50 * time.Millisecond)
	}
}

// sees returns an error unless exactly these members are in the state.
func (p *peer) sees(s app.State, names ...string) error {
	var got []string
	for _, m := range p.Members() {
		if m.State == s {
			got = append(got, m.Name)
		}
	}
	want := slices.Clone(names)
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		return fmt.Errorf("%s sees %s %v, want %v", p.Self().Name, s, got, want)
	}
	return nil
}

// events returns the changes that the peer reported for a member, in order.
func (p *peer) events(name string) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	var out []string
	for _, s := range p.saw {
		if change, ok := strings.CutSuffix(s, " "+name); ok {
			out = append(out, change)
		}
	}
	return strings.Join(out, " ")
}

// reported returns an error unless these are the changes that the peer reported for a member.
func (p *peer) reported(name, want string) error {
	if got := p.events(name); got != want {
		return fmt.Errorf("events about %[2]s at %[1]s: got %[3]q, want %[4]q", p.Self().Name, name, got, want)
	}
	return nil
}

// tolerant is for tests in real time. On a busy machine, any goroutine may pause for seconds. With
// these timings, such a pause neither fails a join nor makes a member lost.
func tolerant(c *Config) {
	c.Tuning.DialTimeout, c.Tuning.StreamTimeout, c.Tuning.SuspicionMult = 20*time.Second, 20*time.Second, 100
}

// lanTuning returns the lan profile.
func lanTuning() Tuning {
	t, _ := Profile("lan")
	return t
}

// inLab runs f in virtual time.
func inLab(t *testing.T, profile string, f func(t *testing.T, l *lab)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		// This cleanup runs last. It waits for memberlist's probes, which outlive their closed nodes.
		t.Cleanup(func() { <-time.After(time.Minute) })
		f(t, newLab(t, profile))
	})
}
