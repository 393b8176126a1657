package netns

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/membership"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/system/netns"
	"peerlab.example/peerlab/internal/testkit/await"
	"peerlab.example/peerlab/internal/testkit/need"
)

// A ground is a network for scenarios: either namespaces with faults from the kernel, or loopback
// with the rules of package network.
type ground interface {
	// network returns the network of a peer.
	network(name string) network.Network
	// host returns the address of a peer.
	host(name string) string
	// set activates a rule, and heal ends all rules.
	set(t *testing.T, rule string)
	heal(t *testing.T)
	// full reports whether the ground supports all faults, and not only partitions and limits of
	// bandwidth.
	full(t *testing.T) bool
}

// grounds maps each kind of ground to the function that starts it.
var grounds = map[string]func(t *testing.T, peers []string) ground{
	"kernel": func(t *testing.T, peers []string) ground { return kernelGround{startLab(t, peers...)} },
	"rules":  newRulesGround,
}

// kernelGround is a lab with namespaces. This process opens the sockets in all of them, so peers
// need no separate processes.
type kernelGround struct{ *netns.Namespaces }

func (g kernelGround) network(name string) network.Network {
	return g.Network(name)
}

func (g kernelGround) host(name string) string { return g.Addr(name).String() }

func (g kernelGround) set(t *testing.T, rule string) {
	t.Helper()
	r, err := network.ParseFault(rule)
	if err != nil {
		t.Fatal(err)
	}
	if err := g.Set(t.Context(), []network.Fault{r}); err != nil {
		t.Fatal(err)
	}
}

func (g kernelGround) heal(t *testing.T) {
	t.Helper()
	if err := g.Set(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
}

func (g kernelGround) full(t *testing.T) bool {
	err := netns.Probe(t.Context()).Delay
	if err != nil {
		t.Logf("not compared: %v", err)
	}
	return err == nil
}

func startLab(t *testing.T, peers ...string) *netns.Namespaces {
	t.Helper()
	need.Kernel[*netns.MissingError](t, netns.Try(t.Context()))
	l, err := netns.New(peers, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	if err := l.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := l.Close(); err != nil {
			t.Error(err)
		}
	})
	return l
}

// rulesGround has peers on loopback that use the rules of package network.
type rulesGround struct {
	hosts  map[string]string
	faults map[string]*network.Faults
}

func newRulesGround(t *testing.T, peers []string) ground {
	g := rulesGround{map[string]string{}, map[string]*network.Faults{}}
	names := map[string]string{}
	for i, name := range peers {
		g.hosts[name] = fmt.Sprintf("127.213.0.%d", i+2)
		names[g.hosts[name]] = name
	}
	for i, name := range peers {
		f := network.NewFaults(network.System(), uint64(i))
		f.Bind(name, func(addr string) string {
			host, _, _ := net.SplitHostPort(addr)
			return names[host]
		}, nil)
		g.faults[name] = f
		t.Cleanup(func() { _ = f.Close() })
	}
	return g
}

func (g rulesGround) network(name string) network.Network { return g.faults[name] }

func (g rulesGround) host(name string) string { return g.hosts[name] }

func (g rulesGround) set(t *testing.T, rule string) {
	t.Helper()
	r, err := network.ParseFault(rule)
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range g.faults {
		if _, err := f.Set(r); err != nil {
			t.Fatal(err)
		}
	}
}

func (g rulesGround) heal(*testing.T) {
	for _, f := range g.faults {
		f.HealAll()
	}
}

func (rulesGround) full(*testing.T) bool { return true }

// group has some members on a ground.
type group struct {
	names []string
	nodes []*membership.Peer
}

// startGroup starts a member for each name, and waits until all of them see each other.
func startGroup(t *testing.T, g ground, names []string) *group {
	t.Helper()
	ctx, stop := context.WithTimeout(t.Context(), 30*time.Second)
	defer stop()
	s := &group{names: names}
	for i, name := range names {
		c := membership.DefaultConfig("127.0.0.1:7000")
		c.Name, c.Group = name, "compare"
		c.Tuning, _ = membership.Profile("fast")
		c.Tuning.ProbeTimeout, c.Tuning.ProbeInterval = 400*time.Millisecond, 500*time.Millisecond
		c.BindAddr = fmt.Sprintf("%s:%d", g.host(name), gossipPort(g))
		c.Seeds = func() []string { return s.addrs(i) }
		n, err := membership.Listen(ctx, c, g.network(name), zerolog.Nop())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = n.Close() })
		s.nodes = append(s.nodes, n)
	}
	for i, n := range s.nodes {
		if err := n.Start(ctx); err != nil {
			t.Fatal(err)
		}
		if i > 0 {
			// On a busy machine, the profile's short timeout may require several attempts.
			await.Success(t, 20*time.Second, func() error {
				_, err := n.Join(ctx, []string{s.nodes[0].Addr()})
				return err
			})
		}
	}
	s.see(t, everybody(names)...)
	return s
}

// gossipPort returns the port for gossip. On loopback it is 0, which means any free port.
func gossipPort(g ground) int {
	if _, ok := g.(kernelGround); ok {
		return netns.GossipPort
	}
	return 0
}

// addrs returns the seeds for member i: the address of the first member.
func (s *group) addrs(i int) []string {
	if i == 0 {
		return nil
	}
	return []string{s.nodes[0].Addr()}
}

// everybody returns the views of members that all see each other.
func everybody(names []string) []string {
	return slices.Repeat([]string{strings.Join(names, " ")}, len(names))
}

// view returns the sorted names of the members that member i sees as alive.
func (s *group) view(i int) string {
	var alive []string
	for _, m := range s.nodes[i].Members() {
		if m.State == app.Alive {
			alive = append(alive, m.Name)
		}
	}
	slices.Sort(alive)
	return strings.Join(alive, " ")
}

// see waits until each member has had the expected view for half a second.
func (s *group) see(t *testing.T, want ...string) {
	t.Helper()
	since := time.Now()
	await.Success(t, 40*time.Second, func() error {
		for i, name := range s.names {
			if got := s.view(i); got != want[i] {
				since = time.Now()
				return fmt.Errorf("%s sees %q, want %q", name, got, want[i])
			}
		}
		if time.Since(since) < 500*time.Millisecond {
			return fmt.Errorf("the views %q have lasted less than half a second", want)
		}
		return nil
	})
}

// roundTrip waits until the round trip time between two members is in the given range.
func (s *group) roundTrip(t *testing.T, from, to int, least, most time.Duration) time.Duration {
	t.Helper()
	var rtt time.Duration
	await.Success(t, 40*time.Second, func() error {
		for _, m := range s.nodes[from].Members() {
			if m.Name == s.names[to] {
				rtt = m.RTT
			}
		}
		if rtt < least || rtt > most {
			return fmt.Errorf("%s measures %s to %s, want between %s and %s", s.names[from], rtt, s.names[to], least, most)
		}
		return nil
	})
	return rtt
}
