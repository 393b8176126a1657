package workload

import (
	"fmt"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/maelstrom"
)

// BenchmarkRegisterWithCas checks a correct history in which every third request is a compare-and-set that says
// no. The time for each request must not grow with their number.
func BenchmarkRegisterWithCas(b *testing.B) {
	for _, n := range []int{3_000, 30_000, 300_000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			h := &history{lab: newLab(maelstrom.New(maelstrom.Config{}))}
			h.Name, h.Commands = Register, Commands{"read": "get", "write": "put $VALUE", "cas": "cas $OLD $VALUE"}
			w := &commandRegister{commandRun: &commandRun{sender: &sender{history: h}}}
			for value := 2; len(h.ops) < n; value += 2 {
				read, swap := readKey(1), newRequest("cas", fields{"key": 1, "from": value - 2, "value": value + 1})
				read.value, swap.reply = new(value), casNotSwapped
				for _, o := range []*operation{w.store(1, value), read, swap} {
					o.startSeq, o.endSeq, o.Outcome = 2*len(h.ops), 2*len(h.ops)+1, record.OutcomeOK
					o.Start, o.End = time.Duration(o.startSeq), time.Duration(o.endSeq)
					h.ops = append(h.ops, o)
				}
			}
			for b.Loop() {
				if v := w.checkOrder(); v.Result == record.CheckViolated {
					b.Fatal(v.Summary)
				}
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*n), "ns/request")
		})
	}
}
