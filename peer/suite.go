package peer

import (
	"cmp"
	"encoding/json"
	"fmt"
	"log/slog"
	"net"
	"os"

	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/peer/agent"
	testcoordv1 "peerlab.example/peerlab/proto/peerlab/testcoord/v1"
)

// applyMachineEnv adapts the configuration when the service runs under a test suite, which passes
// the settings for its machine in an environment variable. The suite's profile wins. Otherwise the
// service's own settings stay, except for loopback addresses, which other machines cannot reach. It
// returns the links of the run: the latencies and bandwidth limits of its network.
func (cfg *Config) applyMachineEnv() (links network.Links, err error) {
	text := os.Getenv(agent.MachineEnv)
	if cfg.Coordinator == "" || text == "" {
		return links, nil
	}
	var m agent.Machine
	if err := json.Unmarshal([]byte(text), &m); err != nil {
		return links, fmt.Errorf("the variable %s: %w", agent.MachineEnv, err)
	}
	for own, given := range map[*string]string{&cfg.Listen: m.Listen, &cfg.Gossip: m.Gossip} {
		if host := network.HostOf(*own); given != "" && (*own == "" || host == "localhost" || net.ParseIP(host).IsLoopback()) {
			*own = given
		}
	}
	cfg.Data, cfg.Profile, cfg.Insecure = cmp.Or(cfg.Data, m.Data), cmp.Or(m.Profile, cfg.Profile), cfg.Insecure || m.Insecure
	if cfg.Logger == nil { // the suite records standard error
		cfg.Logger = slog.New(slog.NewTextHandler(os.Stderr, nil))
	}
	cfg.TokenFile = cmp.Or(cfg.TokenFile, m.TokenFile)
	if cfg.TLSCert == "" && cfg.TLSCA == "" {
		cfg.TLSCert, cfg.TLSKey, cfg.TLSCA, cfg.TLSCAKey = m.TLSCert, m.TLSKey, m.TLSCA, m.TLSCAKey
	}
	return m.Links, nil
}

// attachToCoordinator runs the commands of a suite's coordinator until the run is over.
func (p *Peer) attachToCoordinator(coordinator string) error {
	conn, err := daemon.DialCoordinator(network.System(), p.security, coordinator)
	if err != nil {
		return fmt.Errorf("coordinator %s: %w", coordinator, err)
	}
	defer func() { _ = conn.Close() }()
	hello := &testcoordv1.Hello{Name: p.inner.Name(), Pid: int64(os.Getpid()), Addr: p.Addr(), Version: daemon.VersionLine()}
	client := testcoordv1.NewCoordinatorServiceClient(conn)
	_, err = agent.Attach(p.attachCtx, client, hello, p.executor, p.events,
		agent.WithLinks(p.inner.SetLinks), agent.WithTraffic(p.inner.Traffic))
	if err != nil && p.attachCtx.Err() == nil {
		return fmt.Errorf("coordinator %s: %s", coordinator, daemon.Reason(err))
	}
	return nil
}
