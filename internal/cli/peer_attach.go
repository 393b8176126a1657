//go:build !peerlab_seeded

package cli

import (
	"context"
	"fmt"
	"os"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/peer/agent"
	faultv1 "peerlab.example/peerlab/proto/peerlab/fault/v1"
	testcoordv1 "peerlab.example/peerlab/proto/peerlab/testcoord/v1"
)

// attach connects the peer to a coordinator, the process that runs a test suite, and executes the
// commands that the coordinator sends until the test ends. While the coordinator is unreachable,
// attach tries again for up to --coordinator-timeout.
func (p *peerProcess) attach(ctx context.Context) error {
	addr := p.flags.coordinator
	conn, err := daemon.DialCoordinator(network.System(), p.security, addr)
	if err != nil {
		return cmdline.UsageError(fmt.Errorf("--coordinator: %w", err))
	}
	defer func() { _ = conn.Close() }()
	p.Peer.SetSuiteFaults(faultv1.NewFaultServiceClient(conn))
	hello := &testcoordv1.Hello{
		Name: p.Peer.Name(), Pid: int64(os.Getpid()), Addr: p.Peer.RPCAddr(), Version: daemon.VersionLine(),
	}
	attached := false
	onAttached := func() {
		attached = true
		_, _ = fmt.Fprintf(p.output.Command(), "peer %s serves gRPC on %s, attached to the coordinator at %s\n",
			p.Peer.Name(), p.Peer.RPCAddr(), addr)
	}
	if os.Getenv(agent.TrustEnv) == "1" {
		ctx = command.WithTrust(ctx)
	}
	deadline := time.Now().Add(p.flags.coordinatorTimeout)
	for {
		_, err = agent.Attach(ctx, testcoordv1.NewCoordinatorServiceClient(conn), hello, p.Executor, p.Events,
			agent.WhenAttached(onAttached), agent.WithLinks(p.Peer.SetLinks), agent.WithTraffic(p.Peer.Traffic))
		if interrupted := cmdline.Interrupted(ctx); interrupted != nil {
			return interrupted
		}
		if attached || status.Code(err) != codes.Unavailable || time.Until(deadline) < attachRetryDelay {
			return attachError(addr, attached, err)
		}
		_ = sleep.For(ctx, attachRetryDelay) // if ctx has ended, the next attempt fails
	}
}

// attachRetryDelay is the time between two attempts to attach.
const attachRetryDelay = 200 * time.Millisecond

// attachError adds the address of the coordinator and an exit code to an error of agent.Attach.
func attachError(addr string, attached bool, err error) error {
	if err == nil {
		return nil
	}
	text := fmt.Errorf("coordinator %s: %s", addr, daemon.Reason(err))
	switch {
	case status.Code(err) == codes.NotFound: // the suite has no such peer
		return cmdline.UsageError(text)
	case status.Code(err) == codes.Unavailable && attached:
		return cmdline.UnreachableError(
			fmt.Errorf("lost the connection to the coordinator %s; exiting: %s", addr, daemon.Reason(err)))
	case status.Code(err) == codes.Unavailable:
		return cmdline.UnreachableError(text)
	}
	return text
}
