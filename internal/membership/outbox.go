package membership

import (
	"math"
	"slices"
	"sync"
)

const (
	// maxQueuedBroadcasts is how many broadcasts may wait to be sent, from this peer and from
	// others.
	maxQueuedBroadcasts = 1024
	// maxQueuedRelays is how many broadcasts may wait before the peer drops broadcasts from others.
	// The remaining room is for the peer's own broadcasts, so that a member that floods the group
	// cannot silence this peer.
	maxQueuedRelays = maxQueuedBroadcasts * 7 / 8
	// broadcastMult is the smallest RetransmitMult for broadcasts. Among 50 members, one broadcast
	// in 60 misses a member with memberlist's factor of 4, and one in 200,000 with a factor of 8.
	// No full sync repairs a missed broadcast.
	broadcastMult = 8
)

// outbox is a queue of broadcasts, each of which is sent several times. It replaces memberlist's
// TransmitLimitedQueue, which (v0.7.0) can lose one of two messages of the same length.
type outbox struct {
	members func() int // the number of members, this peer included; must not block
	mult    int        // as memberlist's RetransmitMult: scales how often each message is sent

	mu    sync.Mutex
	items []queuedBroadcast // guarded by mu
}

type queuedBroadcast struct {
	message []byte
	// key is set if the message carries an entry of the replicated key-value data.
	key  dataKey
	sent int // how often the message was sent
}

// put queues a message, and returns false if too many wait. If key is not zero, the message
// replaces a queued one with the same key, whose value is outdated. Without other members, put does
// nothing.
func (o *outbox) put(b []byte, key dataKey) bool {
	if o.members() <= 1 {
		return true
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if key != (dataKey{}) {
		o.items = slices.DeleteFunc(o.items, func(it queuedBroadcast) bool { return it.key == key })
	}
	if len(o.items) >= maxQueuedBroadcasts {
		return false
	}
	o.items = append(o.items, queuedBroadcast{message: b, key: key})
	return true
}

// take returns messages for one packet of at most limit bytes. It prefers messages that were sent
// fewer times. Each message takes overhead bytes in addition to its own size.
func (o *outbox) take(overhead, limit int) [][]byte {
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.items) == 0 {
		return nil
	}
	most := transmits(o.mult, o.members())
	slices.SortStableFunc(o.items, func(a, b queuedBroadcast) int { return a.sent - b.sent })
	var out [][]byte
	for i := range o.items {
		it := &o.items[i]
		if size := len(it.message) + overhead; size <= limit {
			limit -= size
			it.sent++
			out = append(out, it.message)
		}
	}
	o.items = slices.DeleteFunc(o.items, func(it queuedBroadcast) bool { return it.sent >= most })
	return out
}

// transmits returns how often a node sends a message, as memberlist calculates it.
func transmits(mult, members int) int {
	return mult * int(math.Ceil(math.Log10(float64(members+1))))
}

func (o *outbox) size() int {
	o.mu.Lock()
	defer o.mu.Unlock()
	return len(o.items)
}
