package workload

import (
	"context"
	"encoding/json"
	"fmt"
	"math/big"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// counter is Maelstrom's workload g-counter or pn-counter. Clients add to one shared counter, and
// it checks that the final value at each node is the sum of all additions. An addition with an
// unknown outcome may count or not.
type counter struct {
	*nodeRun
	lowest int // the smallest delta to add: 0, or negative for pn-counter

	starts        []int // the possible values at the start, not counting uncertainAdds
	uncertainAdds []int // the additions of earlier workloads with an unknown outcome
}

// IsCounter reports whether this is a counter workload. The nodes have one counter, which all such
// workloads of a run share.
func (s *Settings) IsCounter() bool { return strings.HasSuffix(s.Name, "-counter") }

// begin determines the possible start values of the counter after earlier workloads. The nodes may
// have lost their state since then, so the values that they report now count, too.
func (w *counter) begin(context.Context) *record.Verdict {
	sum, used := 0, false
	for _, o := range w.lab.Record().Operations {
		var add struct{ Delta *int }
		if o.Type != "add" || json.Unmarshal([]byte(o.Line), &add) != nil || add.Delta == nil {
			continue
		}
		used = true
		sum += certainDelta(o, *add.Delta, &w.uncertainAdds)
	}
	w.starts = []int{sum}
	if used {
		w.each(func(c *client) { c.do(newRequestFor[int]("value", "read", nil)) })
	}
	for _, o := range w.ops {
		if n, ok := answerValue[int](o); ok && !slices.Contains(w.starts, n) {
			w.starts = append(w.starts, n)
		}
	}
	return nil
}

// certainDelta returns what an addition has certainly added, and appends it to uncertain if that is
// unknown.
func certainDelta(o record.Operation, delta int, uncertain *[]int) int {
	if o.Outcome == record.OutcomeUnknown {
		*uncertain = append(*uncertain, delta)
	}
	if o.Passed() {
		return delta
	}
	return 0
}

// subsetSums returns a function that reports whether some subset of the numbers adds up to sum.
func subsetSums(numbers []int) func(sum int) bool {
	least, sums := 0, big.NewInt(1) // bit i is set if least+i is a sum
	for _, n := range numbers {
		least += min(n, 0)
		// A negative n has lowered least by |n|. The old bits then stand for the sums with n, and
		// the shifted bits for those without it. For a positive n, it is the other way round.
		shifted := new(big.Int).Lsh(sums, uint(max(n, -n)))
		sums.Or(sums, shifted)
	}
	return func(sum int) bool { return sum-least >= 0 && sums.Bit(sum-least) == 1 }
}

func (w *counter) next(*client) *operation {
	if w.random.IntN(2) == 0 {
		return newRequestFor[int]("value", "read", nil)
	}
	const highest = 4
	return newRequest("add", fields{"delta": w.lowest + w.random.IntN(highest+1-w.lowest)})
}

func (w *counter) final(_ context.Context, c *client) { c.do(newRequestFor[int]("value", "read", nil)) }

// expected returns a function that reports whether a final count is right for any start value. sum
// is only for messages: it is the start value that begin found last, plus all certain additions.
func (w *counter) expected() (sum int, right func(count int) bool) {
	added, uncertain := 0, slices.Clone(w.uncertainAdds)
	for _, o := range w.ops {
		if o.Type == "add" {
			added += certainDelta(o.Operation, o.number("delta"), &uncertain)
		}
	}
	possible := subsetSums(uncertain)
	return w.starts[len(w.starts)-1] + added, func(count int) bool {
		return slices.ContainsFunc(w.starts, func(start int) bool { return possible(count - start - added) })
	}
}

// converged reports whether all successful reads of the latest final round have a possible value.
func (w *counter) converged() bool {
	_, right := w.expected()
	return !slices.ContainsFunc(w.finalRound(), func(o *operation) bool {
		count, ok := answerValue[int](o)
		return ok && !right(count)
	})
}

func (w *counter) check() record.Verdict {
	sum, right := w.expected()
	var wrong []*operation
	var details, read []string
	for _, o := range w.finalRound() {
		count, ok := answerValue[int](o)
		if !ok {
			continue
		}
		read = append(read, o.Peer)
		line := fmt.Sprintf("%s  counts %d", o.Peer, count)
		if !right(count) {
			wrong = append(wrong, o)
			line += fmt.Sprintf(", which is %+d", count-sum)
		}
		details = append(details, line)
	}
	switch unread := phrase.Without(w.Peers, read); {
	case len(wrong) > 0:
		found := failedVerdict(wrongSum, w.advice(), details,
			"%d of %d final reads are wrong: the sum of all additions is %d", len(wrong), len(details), sum)
		return withEvidence(found, wrong[0])
	case len(read) == 0:
		return inconclusive(nil, "no final read succeeded")
	case len(unread) > 0:
		w.noteUnread(unread)
		return record.CheckPassed.Verdict("the nodes that answered report %d", sum)
	}
	return record.CheckPassed.Verdict("every node reports %d", sum)
}

// advice says what to change if a sum is wrong because the nodes have sent no message.
func (w *counter) advice() string {
	if messages, _ := w.wire.Stats(); messages > 0 || len(w.wire.Nodes) == 1 {
		return ""
	}
	return "the nodes never share their sums. Send them to the other nodes, or keep them in the service seq-kv"
}
