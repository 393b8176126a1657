package peer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"go.uber.org/goleak"
	"google.golang.org/grpc"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/bootstrap"
	"peerlab.example/peerlab/internal/bootstrap/store/memory"
	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/membership"
	"peerlab.example/peerlab/internal/network"
	bootstrapv1 "peerlab.example/peerlab/proto/peerlab/bootstrap/v1"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// testLab has a bootstrap service and peers on an in-memory network, in virtual time.
type testLab struct {
	t       *testing.T
	network *network.Memory
	service *bootstrap.Service
	server  *daemon.Server
	calls   *callCounter
	hosts   int
	store   bootstrap.Store // nil gives the service a new one at each start
	limits  daemon.Limits
}

const serviceHost, serviceAddr = "10.0.0.1", "10.0.0.1:7700"

// inLab runs a test in virtual time, on its own network.
func inLab(t *testing.T, test func(l *testLab)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		// This cleanup runs last. It waits for memberlist's last probes, which end after the peers
		// are closed.
		t.Cleanup(func() { <-time.After(time.Minute) })
		l := &testLab{t: t, network: network.NewMemory(), hosts: 1}
		l.startService()
		defer l.stopService() // even if the test fails, because synctest waits for all goroutines
		test(l)
	})
}

func (l *testLab) startService() {
	l.service = bootstrap.NewService(cmp.Or[bootstrap.Store](l.store, memory.New(10)), bootstrap.Options{Log: zerolog.Nop()})
	l.calls = &callCounter{BootstrapServiceServer: l.service, refills: map[string]int{}, others: map[string]int{}}
	l.server = daemon.NewServer(daemon.ServerConfig{
		Role: "bootstrap", Network: l.network.Host(serviceHost), Security: insecure(l.t), Log: zerolog.Nop(), Limits: l.limits,
	})
	bootstrapv1.RegisterBootstrapServiceServer(l.server, l.calls)
	if err := l.server.Start(context.Background(), serviceAddr); err != nil {
		l.t.Fatal(err)
	}
	l.service.Start()
}

func (l *testLab) stopService() {
	if err := errors.Join(l.service.Close(), l.server.Close()); err != nil {
		l.t.Error(err)
	}
}

// testPeer is a peer with helpers for tests.
type testPeer struct {
	*Peer
	lab  *testLab
	host string
	conn *grpc.ClientConn
	app  *recorder
	once sync.Once
}

// at returns the network of a peer on a host.
func (l *testLab) at(host string) *network.Faults { return network.NewFaults(l.network.Host(host), 7) }

// peer starts a peer on its own host. The peer is in no group yet.
func (l *testLab) peer(name string, change ...func(*Config, *Deps)) *testPeer {
	l.t.Helper()
	<-time.After(time.Millisecond) // in virtual time; without this pause, all peers would have the same age
	l.hosts++
	p := &testPeer{lab: l, host: fmt.Sprintf("10.0.0.%d", l.hosts), app: &recorder{}}
	conn, err := daemon.Dial(l.network.Host(p.host), nil, serviceAddr)
	if err != nil {
		l.t.Fatal(err)
	}
	p.conn = conn
	tuning, err := membership.Profile("fast")
	if err != nil {
		l.t.Fatal(err)
	}
	cfg := Config{
		Name: name, Listen: p.host + ":0", Gossip: p.host + ":0", Tuning: tuning, BootstrapAddr: serviceAddr,
	}
	deps := Deps{
		Faults: l.at(p.host), Security: insecure(l.t), Log: zerolog.Nop(), Events: event.New(name, 4096), Print: func(string) {},
		Bootstrap: bootstrap.NewClient(conn, time.Second),
		Apps:      []app.App{p.app},
	}
	for _, c := range change {
		c(&cfg, &deps)
	}
	if p.Peer, err = New(cfg, deps); err != nil {
		l.t.Fatal(err)
	}
	if err := p.Start(context.Background()); err != nil {
		l.t.Fatal(err)
	}
	l.t.Cleanup(p.crash)
	return p
}

// joined starts a peer and runs init.
func (l *testLab) joined(name string, change ...func(*Config, *Deps)) *testPeer {
	l.t.Helper()
	p := l.peer(name, change...)
	p.mustInit()
	return p
}

// Init runs init.
func (p *testPeer) Init(ctx context.Context, say Progress) error {
	return p.Peer.Init(ctx, say, false)
}

func (p *testPeer) mustInit() {
	p.lab.t.Helper()
	if err := p.Init(context.Background(), p.lab.t.Logf); err != nil {
		p.lab.t.Fatalf("init %s: %v", p.Name(), err)
	}
}

// crash stops a peer without a leave message.
func (p *testPeer) crash() {
	p.once.Do(func() {
		if err := errors.Join(p.Close(), p.conn.Close()); err != nil {
			p.lab.t.Errorf("close %s: %v", p.Name(), err)
		}
	})
}

// leave shuts a peer down gracefully.
func (p *testPeer) leave() {
	if err := p.Leave(context.Background()); err != nil {
		p.lab.t.Errorf("leave %s: %v", p.Name(), err)
	}
	p.crash()
}

// sees waits until the peer's live members have exactly these names.
func (p *testPeer) sees(names ...string) {
	p.lab.t.Helper()
	slices.Sort(names)
	eventually(p.lab.t, func() error {
		var got []string
		for _, m := range p.Members() {
			if m.Live() {
				got = append(got, m.Name)
			}
		}
		slices.Sort(got)
		if !slices.Equal(got, names) {
			return fmt.Errorf("%s sees %v, want %v", p.Name(), got, names)
		}
		return nil
	})
}

// roster waits until the roster has exactly these peers.
func (l *testLab) roster(names ...string) {
	l.t.Helper()
	l.rosterOf(len(names), names...)
}

// rosterOf waits until the roster has n peers, all of them from names.
func (l *testLab) rosterOf(n int, names ...string) {
	l.t.Helper()
	eventually(l.t, func() error {
		r, err := l.service.List(context.Background(), &bootstrapv1.ListRequest{})
		if err != nil {
			return err
		}
		got := phrase.Each(r.GetRoster().GetPeers(), (*bootstrapv1.Peer).GetName)
		others := slices.ContainsFunc(got, func(name string) bool { return !slices.Contains(names, name) })
		if len(got) != n || others {
			return fmt.Errorf("the roster is %v, want %d of %v", got, n, names)
		}
		return nil
	})
}

// eventually calls check every 10 ms until it returns nil. It fails the test after a minute of
// virtual time.
func eventually(t *testing.T, check func() error) {
	t.Helper()
	var err error
	for range 6000 {
		if err = check(); err == nil {
			return
		}
		<-time.After(10 * time.Millisecond)
	}
	t.Fatal(err)
}

func insecure(t *testing.T) *daemon.Security {
	t.Helper()
	s, err := daemon.LoadSecurity(daemon.SecurityConfig{Insecure: true})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// callCounter counts the calls to the bootstrap service.
type callCounter struct {
	bootstrapv1.BootstrapServiceServer
	mu      sync.Mutex
	refills map[string]int // by the name of the caller
	others  map[string]int // by method
}

func (c *callCounter) Refill(ctx context.Context, req *bootstrapv1.RefillRequest) (*bootstrapv1.RefillResponse, error) {
	c.mu.Lock()
	c.refills[req.GetCandidate().GetName()]++
	c.mu.Unlock()
	return c.BootstrapServiceServer.Refill(ctx, req)
}

// recorder is an application that notes the calls that it gets.
type recorder struct {
	mu     sync.Mutex
	notes  []string
	peer   app.Peer
	refuse error
}

func (r *recorder) note(format string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.notes = append(r.notes, fmt.Sprintf(format, args...))
}

func (r *recorder) heard() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.notes)
}

func (*recorder) Name() string { return "notes" }

func (*recorder) Commands() []app.Spec { return nil }

func (r *recorder) Start(_ context.Context, p app.Peer) error {
	r.note("start")
	r.peer = p
	return r.refuse
}

func (r *recorder) Stop(context.Context) error {
	r.note("stop")
	return nil
}

func (r *recorder) Observe(e app.MemberEvent) {
	if e.Change != app.Updated {
		r.note("%s %s", e.Member.Name, e.Change)
	}
}

func (r *recorder) Receive(from app.Member, payload []byte) { r.note("%s says %s", from.Name, payload) }
