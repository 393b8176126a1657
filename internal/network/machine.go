//go:build !wasip1 && !peerlab_native

package network

// askMachine calls send. A real machine does not tell why it drops a packet.
func askMachine(_ *faultPacketConn, send func() (*Fault, error)) (droppedBy *Fault, err error) {
	return send()
}
