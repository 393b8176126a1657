//go:build !linux

package meter

import (
	"errors"
	"net/netip"

	"peerlab.example/peerlab/internal/network"
)

var errNotLinux = errors.New("counting the traffic of a machine needs Linux")

// Meter exists only on Linux.
type Meter struct{}

// Start fails.
func Start(netip.Addr, netip.AddrPort) (*Meter, error) { return nil, errNotLinux }

// Read fails.
func (*Meter) Read() (network.Traffic, error) { return network.Traffic{}, errNotLinux }

// SetOwn fails.
func (*Meter) SetOwn(netip.Addr) error { return errNotLinux }

// Close does nothing.
func (*Meter) Close() error { return nil }
