//go:build !linux

package kernel

import (
	"errors"
	"net/netip"

	"peerlab.example/peerlab/internal/network"
)

var errNotLinux = errors.New("network faults for servers need Linux")

// Set fails, unless there are neither links nor rules.
func Set(_ string, _ map[string]netip.AddrPort, links network.Links, rules []network.Rule) error {
	if len(rules) == 0 && links.Empty() {
		return nil
	}
	return errNotLinux
}

// Probe finds nothing, because containers have Linux.
func Probe(bool) map[network.FaultKind]error { return nil }
