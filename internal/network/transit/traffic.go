package transit

// Traffic counts the IP packets of a host. Bytes include the headers of IP, UDP and TCP.
type Traffic struct {
	SentBytes, SentPackets         uint64
	ReceivedBytes, ReceivedPackets uint64
}
