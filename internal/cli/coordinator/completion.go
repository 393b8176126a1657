package coordinator

import (
	"context"
	"net/netip"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/console"
	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/network"
	consolev1 "peerlab.example/peerlab/proto/peerlab/console/v1"
)

// askCompletions asks the peer at addr to complete a command. It only dials loopback addresses,
// because an address in a lab's private network may belong to an unrelated host outside it.
func (s *session) askCompletions(ctx context.Context, addr, line string) (offers []app.Suggestion, start int) {
	if at, err := netip.ParseAddrPort(addr); err != nil || !at.Addr().IsLoopback() {
		return nil, 0
	}
	conn, err := daemon.Dial(network.System(), s.flags.Security, addr)
	if err != nil {
		return nil, 0
	}
	defer func() { _ = conn.Close() }()
	// After an error, the prompt offers what it knows itself.
	offers, start, _ = console.AskOffers(ctx, consolev1.NewConsoleServiceClient(conn), line, len(line))
	return offers, start
}
