package docker

import (
	"context"
	"fmt"
	"net"
	"strings"

	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/testcoord/lab"
)

// desktopHost is the name by which containers reach the host's loopback address if the engine runs
// in a virtual machine, as in Docker Desktop.
const desktopHost = "host.docker.internal"

// createNetwork creates the network of a run. It returns the address that this machine has in it, or
// "" if the engine is in another network namespace or on another computer.
func (e *engine) createNetwork(ctx context.Context, c runClaim) (gateway string, err error) {
	if err := e.mutate(ctx, nil, "network", "create", "--driver=bridge", "--label", c.labelFilter(), c.name); err != nil {
		if strings.Contains(err.Error(), "address pool") {
			err = fmt.Errorf("%w; each run needs a network, so lower --parallel, or remove unused networks", err)
		}
		return "", err
	}
	id, err := e.query(ctx, "network", "inspect", "--format", "{{.Id}}", c.name)
	if err != nil {
		return "", fmt.Errorf("docker network inspect: %w", err)
	}
	return addressOf(fmt.Sprintf("br-%.12s", id)), nil
}

// addressOf returns the IPv4 address of a bridge of this machine, or "" if there is no such bridge.
// It looks for the bridge by name, because another engine on this machine may use the same address.
func addressOf(bridge string) string {
	link, err := net.InterfaceByName(bridge)
	if err != nil {
		return ""
	}
	addrs, _ := link.Addrs() // none after an error
	for _, a := range addrs {
		if n, ok := a.(*net.IPNet); ok && n.IP.To4() != nil {
			return n.IP.String()
		}
	}
	return ""
}

// chooseAddresses returns the address at which the coordinator listens, and the host that
// containers dial to reach it. advertise is the user's --advertise. gateway is this machine's
// address in the network of the run, or "" if it has none.
func chooseAddresses(s *lab.Setup, advertise, gateway string) (listen, host string, err error) {
	listen = s.Listen
	if !s.ListenSet && gateway != "" {
		listen = net.JoinHostPort(gateway, "0")
	}
	bound := network.HostOf(listen)
	switch {
	case advertise != "":
		return listen, advertise, nil
	case daemon.LoopbackHost(bound) && gateway != "":
		return "", "", usage("--listen %s: containers cannot reach a loopback address; remove the flag", listen)
	case daemon.LoopbackHost(bound):
		return listen, desktopHost, nil
	case bound == "" || net.ParseIP(bound).IsUnspecified():
		return listen, gateway, nil
	}
	return listen, bound, nil
}

// adviceFor says what to do if containers cannot reach the coordinator.
func adviceFor(gateway string) string {
	if gateway != "" {
		return "if this computer has a firewall, let it accept TCP from Docker's networks"
	}
	return "if the engine is rootless or on another computer, add --listen with an address of this computer " +
		"that containers can reach, and --advertise if they reach it at a different address"
}
