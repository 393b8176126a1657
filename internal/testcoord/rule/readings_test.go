package rule

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
)

func TestFailureKeepsItsReadings(t *testing.T) {
	t.Parallel()
	const changes = 1000
	book := record.New(record.Run{})
	r, padding := NewEvaluator(nil, book, 1).readings, strings.Repeat("0", longestReading-10)
	for n := 1; n <= changes; n++ {
		got := expect.Sample{Peer: "alice", Presence: expect.Answered, State: strconv.Itoa(n) + padding, Number: int64(n)}
		r.add("status", got, time.Duration(n))
	}
	v := record.CheckViolated.Verdict("wrong")
	r.explain(&v, "status", nil, []string{"alice"})

	run := book.Run()
	kept, lost := len(run.Readings), int(run.LeftOut["changes of states"])
	if last := run.Readings[kept-lastReadings:]; last[0].At != changes-lastReadings+1 || last[lastReadings-1].At != changes {
		t.Errorf("the last readings are from %d to %d", last[0].At, last[lastReadings-1].At)
	}
	if lost == 0 || kept+lost != changes {
		t.Errorf("%d readings are kept and %d left out, of %d", kept, lost, changes)
	}
}
