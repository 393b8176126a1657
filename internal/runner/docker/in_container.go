package docker

import (
	"context"
	"fmt"
	"net"
	"os"
	"regexp"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/testcoord/lab"
)

// This file is for a coordinator in a container that has the socket of its engine, as in CI.

// containerID matches the mount through which a container gets its host name.
var containerID = regexp.MustCompile(`/([0-9a-f]{64})/hostname /etc/hostname `)

// ownContainer returns the ID of the container in which this process runs, or "" unless the engine
// has it.
func (e *engine) ownContainer(ctx context.Context) string {
	mounts, _ := os.ReadFile("/proc/self/mountinfo") // only Linux has it
	found := containerID.FindSubmatch(mounts)
	if found == nil {
		return ""
	}
	id, _ := e.query(ctx, "container", "inspect", "--format", "{{.Id}}", string(found[1])) // "" after an error
	return id
}

// addressUnspecified reports whether the flags leave the runner to choose the address at which
// containers reach the coordinator.
func addressUnspecified(s *lab.Setup, advertise string) bool {
	host := network.HostOf(s.Listen)
	return advertise == "" && (!s.ListenSet || host == "" || net.ParseIP(host).IsUnspecified())
}

// joinNetwork connects the container of this process to the network of a run, and returns its
// address there.
func (e *engine) joinNetwork(ctx context.Context, c runClaim) (string, error) {
	if err := e.mutate(ctx, nil, "network", "connect", c.name, e.ownContainerID); err != nil {
		return "", fmt.Errorf("the coordinator runs in a container, which must join the network of the run: %w", err)
	}
	format := fmt.Sprintf("{{(index .NetworkSettings.Networks %q).IPAddress}}", c.name)
	address, err := e.query(ctx, "container", "inspect", "--format", format, e.ownContainerID)
	if err != nil {
		return "", fmt.Errorf("docker container inspect: %w", err)
	}
	return address, nil
}

// leaveNetwork undoes joinNetwork, because the engine removes no network that has a container.
func (e *engine) leaveNetwork(ctx context.Context, c runClaim) {
	if e.ownContainerID != "" {
		_ = e.mutate(ctx, nil, "network", "disconnect", c.name, e.ownContainerID) // fails if it has not joined
	}
}
