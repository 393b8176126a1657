package supervisor

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"net"
	"net/netip"
	"os"
	"slices"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/system/kernel"
	supervisorv1 "peerlab.example/peerlab/proto/peerlab/supervisor/v1"
)

// SetPeers implements MachineService. The coordinator calls it before it starts any program, with
// the addresses of all peers and the settings of the run. The answer says what this supervisor
// supports, and which faults its kernel cannot inject.
func (m *machine) SetPeers(_ context.Context, r *supervisorv1.SetPeersRequest) (*supervisorv1.SetPeersResponse, error) {
	if !m.Container && (r.GetKernel() || r.GetImage() != nil) {
		return nil, status.Error(codes.PermissionDenied, "kernel network faults and images need a supervisor that runs in a container")
	}
	peers, err := addressesOf(r)
	if err != nil {
		return nil, err
	}
	var links network.Links
	if err := json.Unmarshal([]byte(cmp.Or(r.GetLinks(), "{}")), &links); err != nil {
		return nil, status.Errorf(codes.InvalidArgument, "links: %v", err)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	kernelFaults := r.GetKernel() // whether the kernel injects the network faults
	m.peers, m.links, m.kernel = peers, links, kernelFaults
	// The Has fields tell the coordinator about features that older supervisors lack.
	answer := &supervisorv1.SetPeersResponse{
		RunsImage: r.GetImage() != nil, HasLinks: true, HasSocketErrors: true, Lacks: map[string]string{},
	}
	if kernelFaults {
		kernel.UseCUBIC() // the same TCP congestion control as in a simulation
		// Prepare the network interface before there is traffic, because that can lose packets.
		m.device.Prepare(peers[m.Hello.GetName()].Addr())
		for kind, lack := range kernel.Probe() {
			answer.Lacks[string(kind)] = lack.Error()
		}
	}
	if m.Container {
		answer.HiddenNames = existing(r.GetImage().GetLocalNames())
		err = m.prepareContainer(r)
	}
	return answer, err
}

// addressesOf returns the address of each peer by name, with port 0. A further address of a peer
// has the key NAME/ADDRESS. If the kernel injects the faults, the bootstrap service is included,
// with its port.
func addressesOf(r *supervisorv1.SetPeersRequest) (map[string]netip.AddrPort, error) {
	hosts := maps.Clone(r.GetPeers())
	for host, name := range r.GetOtherHosts() {
		if _, known := hosts[name]; known {
			hosts[kernel.Alias(name, host)] = host
		}
	}
	peers := map[string]netip.AddrPort{}
	for name, host := range hosts {
		ip, err := netip.ParseAddr(host)
		if err != nil {
			return nil, status.Errorf(codes.InvalidArgument, "address of %s: %v", name, err)
		}
		peers[name] = netip.AddrPortFrom(ip, 0)
	}
	if r.GetKernel() && r.GetBootstrap() != "" {
		if at, err := net.ResolveTCPAddr("tcp", r.GetBootstrap()); err == nil { // fails for a URL or a list
			peers[network.Bootstrap] = netip.AddrPortFrom(at.AddrPort().Addr().Unmap(), at.AddrPort().Port())
		}
	}
	return peers, nil
}

// prepareContainer makes the container ready for its first program. The caller holds the lock.
func (m *machine) prepareContainer(r *supervisorv1.SetPeersRequest) (err error) {
	addressByName := map[string]string{}
	for hostname, peer := range r.GetHostnames() {
		addressByName[hostname] = r.GetPeers()[peer]
	}
	maps.Copy(addressByName, r.GetPeers())
	maps.Copy(addressByName, r.GetExtraHosts())
	hosts := slices.Collect(maps.Keys(addressByName))
	for _, at := range m.peers {
		hosts = append(hosts, at.Addr().String())
	}
	m.noProxyEnv = withoutProxy(hosts) // requests to peers must bypass any proxy
	if r.GetKernel() || r.GetImage() != nil {
		// With a second line for the own name, "hostname -i" would print the address twice.
		if own := m.Hello.GetHostname(); hasHost(addressByName[own], own) {
			delete(addressByName, own)
		}
		err = m.keepHosts(addressByName) // in /etc/hosts
	}
	if err == nil && r.GetImage() != nil {
		m.image, err = newImage(r.GetImage())
	} else if err == nil && r.GetKernel() {
		makeDataDir()
	}
	if err == nil && r.GetWillWipe() {
		m.snapshots, err = m.takeSnapshots()
	}
	return err
}

// makeDataDir creates /data in the container, unless it exists. Suites that run servers in
// Kubernetes pods rely on that directory.
func makeDataDir() {
	const dir = "/data"
	if err := os.Mkdir(dir, defaultMode); !errors.Is(err, fs.ErrExist) {
		_ = os.Chmod(dir, 0o777) //nolint:gosec // for any user; fails if the image is read-only
	}
}
