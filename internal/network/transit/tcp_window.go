package transit

import (
	"math"
	"time"
)

// The constants of Linux. Windows count in units of MSS.
const (
	initialWindow = 10                          // RFC 6928
	largestWindow = float64(4<<20) / MSS        // net.ipv4.tcp_wmem
	beta          = 0.7                         // what a loss leaves of the window
	cubicScale    = 0.4                         // C in RFC 9438
	renoGain      = 3 * (1 - beta) / (1 + beta) // per round trip; RFC 9438, section 4.3
)

// congestionWindow is the congestion control of a stream: slow start, and then CUBIC (RFC 9438). Unlike Linux, it
// counts bytes, so a small write takes only a small part of it.
type congestionWindow struct {
	size      float64 // the window (cwnd), in segments
	threshold float64 // where slow start ends
	used      int     // how many bytes were unacknowledged after the latest transmission
	recovery  int     // losses before this byte count as part of the latest loss event

	peak  float64       // the size at the latest loss
	epoch time.Duration // when CUBIC's curve reaches peak again; only valid if reno is above 0
	reno  float64       // the size that Reno would have; 0 before the curve begins
}

func newWindow() congestionWindow {
	return congestionWindow{size: initialWindow, threshold: largestWindow}
}

// room returns how many more bytes may be in flight.
func (w *congestionWindow) room(flight int) int { return int(w.size)*MSS - flight }

// inRecovery reports whether bytes from before the latest loss are still unacknowledged.
func (w *congestionWindow) inRecovery(firstUnacked int) bool { return firstUnacked < w.recovery }

// grow enlarges the window after bytes were acknowledged. waited is the part of their round trip
// that they have spent in queues.
//
// A window grows only while the sender uses it, and until it fills its link. The link counts as
// full when bytes spend more than half of their round trip in queues. Linux ends the growth at that
// point by losses or by its own short queues.
func (w *congestionWindow) grow(now time.Duration, bytes, firstUnacked int, rtt, waited time.Duration) {
	delivered, used := float64(bytes)/MSS, float64(w.used)/MSS
	switch {
	case 2*waited > rtt && w.size >= initialWindow: // the link is full
	case w.size < w.threshold: // slow start
		w.size = min(w.size+delivered, max(w.size, 2*used), w.threshold)
	case used+1 > math.Floor(w.size) && !w.inRecovery(firstUnacked): // the window is used up
		w.size = min(w.followCurve(now, delivered, rtt), largestWindow)
	}
}

// followCurve returns the next size after slow start.
func (w *congestionWindow) followCurve(now time.Duration, delivered float64, rtt time.Duration) float64 {
	if w.reno == 0 {
		w.reno, w.peak = w.size, max(w.peak, w.size)
		w.epoch = now + seconds(math.Cbrt((w.peak-w.size)/cubicScale))
	}
	t := (now + rtt - w.epoch).Seconds()
	target := min(w.peak+cubicScale*t*t*t, 1.5*w.size)
	w.reno += renoGain * delivered / w.size
	return max(w.size+max(0, target-w.size)*delivered/w.size, w.reno)
}

// shrink handles a loss. next is the first byte that was never sent. Linux rounds down to whole
// segments, which takes much from a small window.
func (w *congestionWindow) shrink(next int) {
	w.peak, w.reno, w.recovery = w.size, 0, next
	w.threshold = max(math.Floor(beta*math.Floor(w.size)), 2)
	w.size = min(w.size, w.threshold)
}

// decayAfterIdle halves the window for each timeout that a stream was idle
// (net.ipv4.tcp_slow_start_after_idle).
func (w *congestionWindow) decayAfterIdle(idle, timeout time.Duration) {
	if idle > timeout && w.size > initialWindow {
		w.threshold, w.reno = max(w.threshold, 0.75*w.size), 0
		w.size = max(w.size/math.Exp2(float64(idle/timeout)), initialWindow)
	}
}
