// Package transit carries packets and streams through queues.
package transit

// Queue is a place where data waits for a limited bandwidth.
type Queue struct {
	Kind Kind
	// Channels tells the limits of one pair of hosts apart. It has a bit for each channel that shares the queue.
	Channels uint8
	// BytesPerSecond is above 0.
	BytesPerSecond int64
	// Fault is the ID of the fault that sets a Limit.
	Fault string
}

// Kind says which data shares a queue. Data passes the kinds in this order.
type Kind uint8

// The kinds of queues.
const (
	Uplink   Kind = iota + 1 // all that a host sends
	Limit                    // what one host sends to another
	Downlink                 // all that a host receives
)

// Room returns how many bytes of packets may wait before further ones are lost. The largest datagram
// always fits. A link holds a quarter of a second, as routers do, so that protocols such as QUIC can fill it.
func (q Queue) Room() int64 {
	const least = 64 << 10
	if q.Kind == Limit {
		return least
	}
	return max(least, q.BytesPerSecond/4)
}
