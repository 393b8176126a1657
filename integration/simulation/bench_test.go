package simulation

import (
	"fmt"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/record"
)

// BenchmarkIdle measures idle peers with the profile lan: the virtual seconds per real second, and
// the memory per peer. start-s is the real time until all peers know each other. settle-s is the
// real time for the following virtual minute, in which the news of the joins spreads.
func BenchmarkIdle(b *testing.B) {
	p, err := shared()
	if err != nil {
		b.Fatal(err)
	}
	if _, _, err := p.Run(b.Context(), specOf(1, "peers alice\nalice echo\n"), record.New(record.Run{Peers: []string{"alice"}})); err != nil { // compile the guest before the measurement
		b.Fatal(err)
	}
	for _, c := range []struct {
		name, begin string
		n           int
	}{
		{"3", withChat, 3}, {"10", withChat, 10}, {"100", withChat, 100}, {"100/members", membersOnly, 100}, {"300/members", membersOnly, 300}, {"300", withChat, 300},
	} {
		b.Run(c.name, func(b *testing.B) {
			var start, settle, virtual, memory float64
			for b.Loop() {
				ends := []time.Time{time.Now()}
				spec := specOf(1, fmt.Sprintf(idling, c.n, c.begin, c.n))
				spec.Gossip = "lan"
				book := record.New(record.Run{Peers: peersOf(spec)}, func(c record.Change) {
					if c.Step != nil && c.Step.Status != record.Running && (c.Step.Kind == record.ExpectStep || c.Step.Kind == record.LabStep) {
						ends = append(ends, time.Now())
					}
				})
				_, used, err := p.Run(b.Context(), spec, book)
				if err != nil || !book.Run().OK() || len(ends) != 4 {
					b.Fatal(err, book.Run().Steps)
				}
				start += ends[1].Sub(ends[0]).Seconds()
				settle += ends[2].Sub(ends[1]).Seconds()
				virtual += 120 / ends[3].Sub(ends[2]).Seconds()
				memory += float64(used) / float64(c.n)
			}
			b.ReportMetric(virtual/float64(b.N), "virtual-s/s")
			b.ReportMetric(start/float64(b.N), "start-s")
			b.ReportMetric(settle/float64(b.N), "settle-s")
			b.ReportMetric(memory/float64(b.N)/1024, "KiB/peer")
		})
	}
}

// idling is a suite with idle peers. Its peers start with the commands in withChat or membersOnly.
const (
	withChat    = "all init\n"
	membersOnly = "all member create\nall bootstrap join\nall member start\nall member join\n"
	idling      = "peers p[1..%d]\n%sexpect all within 5m members alive = %d\nlab sleep 60s\nlab sleep 2m\n"
)
