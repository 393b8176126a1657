//go:build !linux

package kernel

import (
	"errors"
	"net/netip"

	"peerlab.example/peerlab/internal/network"
)

var errNotLinux = errors.New("network faults for servers need Linux")

// Set fails, unless there are no rules.
func Set(_ string, _ map[string]netip.AddrPort, rules []network.Rule) error {
	if len(rules) == 0 {
		return nil
	}
	return errNotLinux
}

// Probe finds nothing, because containers have Linux.
func Probe(bool) map[network.FaultKind]error { return nil }
