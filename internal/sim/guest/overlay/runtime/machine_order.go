//go:build wasip1

// This file is added to Go's package runtime. It lets the seed decide in which order goroutines run,
// and keeps a busy program from stopping the virtual time. See edits.go for the callers.

package runtime

import "unsafe"

//go:wasmimport machine order
//go:noescape
func hostOrder(seed unsafe.Pointer) int32

var order struct {
	seed   uint64 // the host writes it, and again for each new seed; 0 turns this file off
	stalls uint64 // the host writes it, too: how many stalls wait for a goroutine; see machine_stall.go
	busy   int64  // switches, system calls and reads of the clock since all goroutines waited
	burst  int64  // switches and system calls since then, or since the latest pause
	reads  int64  // of the clock, which busy does not count yet
}

const (
	// burstMost is the number of switches and system calls after which a busy program pauses.
	burstMost = 128
	// readsMost is the same for reads of the clock. They take about 50 µs, by which any timer may be late.
	readsMost = 512
)

func init() {
	hostOrder(unsafe.Pointer(&order.seed))
	netpollGenericInit() // for machinePause
}

// draw returns a random number. Each goroutine has a stream of its own, which begins with a number
// from its parent. So more work for one goroutine changes few decisions about the others.
func (gp *g) draw() uint64 {
	gp.orderState += golden
	return mix(gp.orderState ^ order.seed)
}

// machineNext returns the goroutine that runs next: the one that the scheduler has found, or any one
// from the run queue. That shuffles new goroutines, wake-ups, timers and sockets alike. All have the
// same chance each time, so none starves.
func machineNext(pp *p, found *g) *g {
	if order.seed == 0 || pp.gcMarkWorkerMode != gcMarkWorkerNotWorker {
		return found
	}
	waiting := pp.runqtail - pp.runqhead
	i := uint32(found.draw()>>32) % (waiting + 1)
	if i == waiting {
		return found
	}
	slot := &pp.runq[(pp.runqhead+i)%uint32(len(pp.runq))]
	next := slot.ptr()
	slot.set(found)
	return next
}

// machinePause is called before each switch. Other machines and the network go on only while this
// program pauses, and Go pauses only when all goroutines wait. So a busy program pauses here from time
// to time. The pauses grow, so that a loop around Gosched or time.Now needs few rounds to wait for a
// long time.
//
//go:yeswritebarrierrec
func machinePause() {
	order.busy++
	order.burst++
	if order.burst < burstMost || order.seed == 0 || sched.gcwaiting.Load() {
		return
	}
	order.burst = 0
	ready, delta := netpoll(order.busy / 4) // the host rounds it up, as for any timer
	injectglist(&ready)
	netpollAdjustWaiters(delta)
}

// machineIdle is called when all goroutines wait.
func machineIdle() { order.busy, order.burst, order.reads = 0, 0, 0 }

// machineClock is called before package time reads the clock. It makes a program pause that does so
// again and again. Its other goroutines get their turn, too, as they would by preemption.
func machineClock() {
	if order.reads++; order.reads >= readsMost && canSwitch(getg()) {
		order.busy += order.reads
		order.burst, order.reads = burstMost, 0
		goyield()
	}
}

// machineSwitch may let other goroutines run before or after a system call.
//
//go:linkname machineSwitch
func machineSwitch() {
	gp := getg()
	if !canSwitch(gp) {
		return
	}
	order.busy++
	order.burst++
	pp := gp.m.p.ptr()
	others := pp.runqhead != pp.runqtail || !sched.runq.empty()
	if gp.draw()%4 == 0 && others || order.burst >= burstMost {
		goyield()
	}
}

// machineSync waits as long as an SSD needs for a sync.
//
//go:linkname machineSync
func machineSync() {
	const least, spread = 100e3, 400e3 // nanoseconds
	machinePlace(1)
	if gp := getg(); canSwitch(gp) {
		timeSleep(least + int64(gp.draw()%spread))
	}
}

func canSwitch(gp *g) bool { return order.seed != 0 && gp == gp.m.curg && canPreemptM(gp.m) }
