//go:build linux

package fast

import (
	"fmt"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/record"
)

// idling is a suite whose peers only gossip, with the profile lan. withChat and membersOnly are its
// commands for joining. withChat also starts the chat, which opens a stream between every two
// peers.
const (
	withChat    = "all init\n"
	membersOnly = "all member create\nall bootstrap join\nall member start\nall member join\n"
	idling      = "profile lan\npeers p[1..%d]\n%sexpect all within 5m members alive = %d\nlab sleep 60s\nlab sleep 2m\n"
)

// BenchmarkIdle runs peers that only gossip. It reports the virtual time per second, the memory per
// peer, and the real duration of three phases:
//
//   - start: until all peers see each other
//   - settle: the next virtual minute, in which the news of the joins spreads
//   - end: until all peers have left
func BenchmarkIdle(b *testing.B) {
	for _, c := range []struct {
		name, begin string
		n           int
	}{
		{"100", withChat, 100}, {"100/members", membersOnly, 100}, {"500/members", membersOnly, 500}, {"1000/members", membersOnly, 1000},
	} {
		b.Run(c.name, func(b *testing.B) {
			var start, settle, idle, end float64
			var memory int64 // in KiB
			for b.Loop() {
				ends := &ends{begun: time.Now()}
				var guest *exec.Cmd
				begin := func() (cmd *exec.Cmd, err error) {
					guest, err = itself()
					return guest, err
				}
				book := record.New(record.Run{}, ends.follow)
				if _, _, err := poolOf(begin).Run(b.Context(), spec(fmt.Sprintf(idling, c.n, c.begin, c.n)), book); err != nil || !book.Run().OK() {
					b.Fatalf("the run failed (error %v)", err)
				}
				start += ends.known.Sub(ends.begun).Seconds()
				settle += ends.settled.Sub(ends.known).Seconds()
				idle += ends.slept.Sub(ends.settled).Seconds()
				end += time.Since(ends.slept).Seconds()
				memory += guest.ProcessState.SysUsage().(*syscall.Rusage).Maxrss
			}
			n := float64(b.N)
			b.ReportMetric(120*n/idle, "virtual-s/s")
			b.ReportMetric(start/n, "start-s")
			b.ReportMetric(settle/n, "settle-s")
			b.ReportMetric(end/n, "end-s")
			b.ReportMetric(float64(memory)/n/float64(c.n), "KiB/peer")
		})
	}
}

// ends has the real times at which the steps ended.
type ends struct{ begun, known, settled, slept time.Time }

func (e *ends) follow(c record.Change) {
	switch {
	case c.Step == nil || c.Step.Status == record.Running:
	case c.Step.Kind == record.ExpectStep:
		e.known = time.Now()
	case c.Step.Text == "lab sleep 60s":
		e.settled = time.Now()
	case c.Step.Text == "lab sleep 2m":
		e.slept = time.Now()
	}
}
