package peer_test

import (
	"context"
	"fmt"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/miekg/dns"
	"go.uber.org/goleak"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/peer"
)

func TestMain(m *testing.M) {
	// memberlist's Shutdown does not cancel a running probe, which ends at its own timeout.
	goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction("github.com/hashicorp/memberlist.(*Memberlist).probeNode"))
}

// zone is a DNS server on loopback.
type zone struct {
	mu      sync.Mutex
	records map[string][]string // guarded by mu; by name, in the format of zone files
}

func (z *zone) set(name string, records ...string) {
	z.mu.Lock()
	defer z.mu.Unlock()
	z.records[name] = records
}

// ServeDNS answers one question.
func (z *zone) ServeDNS(w dns.ResponseWriter, q *dns.Msg) {
	z.mu.Lock()
	defer z.mu.Unlock()
	m := new(dns.Msg)
	m.SetReply(q)
	all, known := z.records[q.Question[0].Name]
	if !known {
		m.Rcode = dns.RcodeNameError
	}
	for _, text := range all {
		rr, err := dns.NewRR(text)
		if err != nil {
			panic(err) // a mistake in a test
		}
		if rr.Header().Rrtype == q.Question[0].Qtype {
			m.Answer = append(m.Answer, rr)
		}
	}
	_ = w.WriteMsg(m) // the asker may be gone
}

// newZone starts a DNS server, and returns a resolver that asks only it.
func newZone(t *testing.T) (*zone, *net.Resolver) {
	t.Helper()
	socket, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	z := &zone{records: map[string][]string{}}
	started := make(chan struct{})
	s := &dns.Server{PacketConn: socket, Handler: z, NotifyStartedFunc: func() { close(started) }}
	var serving sync.WaitGroup
	serving.Go(func() { _ = s.ActivateAndServe() }) // ends with Shutdown
	<-started
	running, stop := context.WithCancel(context.Background())
	t.Cleanup(func() {
		stop()
		_ = s.Shutdown()
		serving.Wait()
	})
	return z, &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(running, "udp", socket.LocalAddr().String())
		if err == nil { // a cancelled lookup would wait five seconds for the server that has ended
			context.AfterFunc(running, func() { _ = conn.Close() })
		}
		return conn, err
	}}
}

// watcher is an application that notices changes of members.
type watcher struct{ changed chan struct{} }

func newWatcher() watcher { return watcher{make(chan struct{}, 1)} }

func (watcher) Name() string                          { return "watcher" }
func (watcher) Start(context.Context, app.Peer) error { return nil }
func (watcher) Stop(context.Context) error            { return nil }
func (watcher) Commands() []app.Spec                  { return nil }

func (w watcher) Observe(app.MemberEvent) {
	select {
	case w.changed <- struct{}{}:
	default:
	}
}

// member is a peer of a test.
type member struct {
	*peer.Peer
	watcher
}

// start starts a peer, which ends with the test.
func start(t *testing.T, c peer.Config) member {
	t.Helper()
	w := newWatcher()
	p, err := peer.Start(t.Context(), c, w)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = p.Close() })
	return member{p, w}
}

// sees waits until the member sees n live members.
func (m member) sees(t *testing.T, n int) {
	t.Helper()
	late := time.After(30 * time.Second)
	for {
		alive := 0
		for _, other := range m.Members() {
			if other.State == app.Alive {
				alive++
			}
		}
		if alive == n {
			return
		}
		select {
		case <-m.changed:
		case <-late:
			t.Fatalf("%s sees %d members, want %d: %+v", m.Addr(), alive, n, m.Members())
		}
	}
}

// freePort returns a port that is free on 127.0.0.1 and 127.0.0.2 and so on.
func freePort(t *testing.T) string {
	t.Helper()
	l, err := net.Listen("tcp", "0.0.0.0:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	return fmt.Sprint(l.Addr().(*net.TCPAddr).Port)
}
