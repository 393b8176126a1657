//go:build wasip1 || peerlab_native

package network

import (
	"encoding/json"
	"net"
	"sync"
	"unsafe"
)

// asking keeps another packet from coming between a send and its question. It has the latest answer,
// because a partition of many peers is slow to decode.
var asking struct {
	sync.Mutex
	text string
	rule *Fault
}

// askMachine calls send, and asks the simulated machine whether one of its rules has dropped the packet.
func askMachine(c *faultPacketConn, send func() (*Fault, error)) (droppedBy *Fault, err error) {
	asking.Lock()
	defer asking.Unlock()
	droppedBy, err = send()
	local, ok := c.LocalAddr().(*net.UDPAddr)
	if droppedBy != nil || !ok {
		return droppedBy, err
	}
	if size := hostDroppedBy(uint32(local.Port), nil, 0); size > 0 {
		text := make([]byte, size)
		hostDroppedBy(uint32(local.Port), unsafe.Pointer(&text[0]), size)
		if string(text) != asking.text {
			asking.text, asking.rule = string(text), nil
			_ = json.Unmarshal(text, &asking.rule) // the host has encoded it
		}
		droppedBy = asking.rule
	}
	return droppedBy, err
}
