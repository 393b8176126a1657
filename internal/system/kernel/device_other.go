//go:build !linux

package kernel

import (
	"errors"
	"net/netip"

	"peerlab.example/peerlab/internal/network"
)

type installed struct{}

// Prepare does nothing.
func (*Device) Prepare(netip.Addr) {}

// Set fails, unless there are neither links nor faults.
func (*Device) Set(_ string, _ map[string]netip.AddrPort, links network.Links, faults []network.Fault) error {
	if len(faults) == 0 && links.Empty() {
		return nil
	}
	return errors.New("network faults for servers need Linux")
}

// Set does nothing, because Device.Set fails.
func (*Routes) Set(string, map[string]netip.AddrPort, []network.Fault) error { return nil }

// AfterUplink returns t.
func (*Device) AfterUplink(t network.Traffic) (network.Traffic, error) { return t, nil }

// Probe finds nothing, because namespaces and containers have Linux.
func Probe() map[network.FaultKind]error { return nil }

// UseCUBIC does nothing.
func UseCUBIC() {}
