// Package netns supplies machines with a network namespace each, so that the kernel can make the
// faults. It needs Linux, and root or a user namespace.
package netns

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"sync"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/runner"
	"peerlab.example/peerlab/internal/runner/process"
	"peerlab.example/peerlab/internal/system/netns"
	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/lab"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// Runner starts each peer in its own network namespace.
type Runner struct{ process.Runner }

// About describes the runner.
// Beyond the abilities of local processes and the network faults, namespaces give each peer its own
// ports, NAT routers, traffic counters, and silent kills (without FIN or RST).
func (Runner) About() suite.Runner {
	own := []suite.Ability{suite.CanOwnPorts, suite.CanRoute, suite.CanCount, suite.CanSilence}
	return suite.Runner{Name: "netns", Can: slices.Concat(process.Can, suite.NetworkFaults, own), MaxPeers: netns.MaxPeers}
}

// Check returns an error if the flags contradict each other. It allows servers without encryption,
// because only root, the user and the peers of the run can reach the namespaces.
func (Runner) Check(s *lab.Setup) error {
	if s.ListenSet {
		return &runner.UsageError{Err: errors.New("--listen does not work with --runner netns, which chooses the address")}
	}
	if s.Secrets.CertFile == "" || s.Secrets.TokenFile == "" {
		s.Secrets.Insecure = true
	}
	return nil
}

// probe finds out which faults this kernel supports. It runs at most once, when a suite first needs
// that.
var probe = sync.OnceValue(func() netns.Lacks { return netns.Probe(context.Background()) })

// These checks also run at most once. They test NAT routers, traffic counters and silent kills.
var checkRouters = sync.OnceValue(func() error { return netns.CheckRouters(context.Background()) })

var checkMeters = sync.OnceValue(func() error { return netns.CheckMeters(context.Background()) })

var checkUnplug = sync.OnceValue(func() error { return netns.CheckUnplug(context.Background()) })

// Lacks returns an error for what this kernel cannot do.
func (r Runner) Lacks(a suite.Ability) error {
	switch a {
	case suite.CanPartition, suite.CanLose:
		return probe().Loss
	case suite.CanLimit:
		return probe().Limit
	case suite.CanDelay:
		return probe().Delay
	case suite.CanFailSends:
		return probe().Route
	case suite.CanReset:
		return probe().Reset
	case suite.CanSilence:
		return checkUnplug()
	case suite.CanRoute:
		return checkRouters()
	case suite.CanCount:
		return checkMeters()
	}
	return r.Runner.Lacks(a)
}

// Run runs a suite.
func (Runner) Run(ctx context.Context, j *lab.Job) (err error) {
	spaces, err := netns.New(j.Suite.Peers, j.Log)
	if err != nil {
		return &runner.UsageError{Err: err}
	}
	routers := &routers{spaces: spaces}
	spaces.AddRouters(j.Suite.Routers, routers.report)
	if err := spaces.Start(ctx); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, spaces.Close()) }()
	if !j.Suite.Links.Empty() && j.Suite.UsesSockets() {
		if err := spaces.SetLinks(ctx, j.Suite.Links); err != nil {
			return fmt.Errorf("links: %w", err)
		}
	}
	var meter crew.Meter
	if j.Suite.NeedsMeter() {
		meters, err := spaces.StartMeters()
		if err != nil {
			return err
		}
		defer func() { _ = meters.Close() }() // they only read
		meter = meters.Read
	}
	at := func(n network.Network, addr netip.Addr) lab.Place {
		return lab.Place{Network: n, Listen: net.JoinHostPort(addr.String(), "0")}
	}
	return lab.Lab{
		Runner: "netns", Machines: process.NewMachines(j, namespaces{spaces}), Faults: spaces, Linked: true, Meter: meter,
		Routers: routers, Join: routers.join, Clocks: crew.SharedClock, Reset: spaces.ResetConnection,
		Coordinator: at(spaces.HubNetwork(), spaces.HubAddr()), Bootstrap: at(spaces.Network(network.Bootstrap), spaces.Addr(network.Bootstrap)),
	}.Run(ctx, j)
}

// port is the value of $PORT on every machine: the port on which a suite's program should listen.
const port = 8080

// namespaces is the process.Network of this runner.
type namespaces struct{ *netns.Namespaces }

func (n namespaces) Move(name string, to crew.Address) error {
	return n.Namespaces.Move(context.Background(), name, to.Peer, to.Round)
}

func (n namespaces) Addresses(name string) crew.Addresses {
	host := n.Addr(name).String()
	at := func(port int) string { return net.JoinHostPort(host, strconv.Itoa(port)) }
	return crew.Addresses{Host: host, Port: port, Listen: at(netns.RPCPort), Gossip: at(netns.GossipPort)}
}
