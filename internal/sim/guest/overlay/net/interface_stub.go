//go:build js || wasip1

// This file replaces interface_stub.go in Go's package net. A machine has a loopback interface and
// one with its address.

package net

import "unsafe"

//go:wasmimport machine address
//go:noescape
func hostAddress(addr unsafe.Pointer) int32

var machineInterfaces = []Interface{
	{Index: 1, MTU: 65536, Name: "lo", Flags: FlagUp | FlagLoopback | FlagRunning},
	{Index: 2, MTU: 1500, Name: "eth0", HardwareAddr: HardwareAddr{2, 0, 0, 0, 0, 1}, Flags: FlagUp | FlagRunning},
}

// interfaceTable returns all interfaces if the index is 0.
func interfaceTable(index int) ([]Interface, error) {
	switch index {
	case 0:
		return append([]Interface(nil), machineInterfaces...), nil
	case 1, 2:
		return []Interface{machineInterfaces[index-1]}, nil
	}
	return nil, nil
}

// interfaceAddrTable returns the addresses of all interfaces if ifi is nil.
func interfaceAddrTable(ifi *Interface) ([]Addr, error) {
	var own hostAddr
	hostAddress(unsafe.Pointer(&own))
	all := []Addr{
		&IPNet{IP: IPv4(127, 0, 0, 1), Mask: CIDRMask(8, 32)},
		&IPNet{IP: own.ip(0), Mask: CIDRMask(8, 32)}, // all machines are in one network
	}
	if ifi == nil {
		return all, nil
	}
	return all[ifi.Index-1 : ifi.Index], nil
}

func interfaceMulticastAddrTable(*Interface) ([]Addr, error) { return nil, nil }
