package workload

import (
	"math/rand/v2"
	"slices"
	"testing"

	"peerlab.example/peerlab/internal/record"
)

// randomSet feeds overlapping adds and reads to v. It returns the operations that passed, in the order of
// their ends, and the whole list of each read.
func randomSet(chance *rand.Rand, v *valueTracker, peers []string) (passed []*operation, lists map[*operation][]int) {
	var open []*operation
	lists = map[*operation][]int{}
	for moment := range 40 {
		if len(open) == 0 || chance.IntN(2) == 0 {
			o := newRequestFor[[]int]("", "read", nil)
			if chance.IntN(2) == 0 {
				o = newRequest("add", fields{"value": len(v.all)})
			}
			o.Peer, o.startSeq, open = peers[chance.IntN(len(peers))], moment, append(open, o)
			v.begin(o)
			continue
		}
		i := chance.IntN(len(open))
		o := open[i]
		o.Outcome, open = record.OutcomeUnknown, slices.Delete(open, i, i+1)
		if chance.IntN(5) > 0 {
			o.Outcome, passed = record.OutcomeOK, append(passed, o)
		}
		if o.isRead() {
			lists[o] = slices.DeleteFunc(chance.Perm(len(v.all)), func(int) bool { return chance.IntN(6) == 0 })
			o.value = new(slices.Clone(lists[o]))
		}
		v.end(o, false)
	}
	return passed, lists
}

func TestValuesAgreeWithWholeReads(t *testing.T) {
	t.Parallel()
	chance, peers := rand.New(rand.NewPCG(1, 2)), []string{"a", "b"}
	for range 2000 {
		v := newValues("value", peers)
		passed, lists := randomSet(chance, v, peers)
		var last []*operation // the latest read of each peer
		for _, peer := range peers {
			if latest := v.readers[peer].latest; latest != nil {
				last = append(last, latest)
			}
		}
		missing := v.missingIn(last...)
		for _, one := range v.all {
			lacks := func(o *operation) bool { return !slices.Contains(lists[o], one.number) }
			var known, present *operation
			for _, o := range slices.Backward(passed) {
				if !lacks(o) {
					known, present = o, later(present, o)
				} else if o == one.add {
					known = o
				}
			}
			got := slices.ContainsFunc(missing, func(m trackedValue) bool { return m.number == one.number })
			want := known != nil && slices.ContainsFunc(last, lacks)
			if got != want || one.known != known || one.present != present {
				t.Fatalf("got %+v and missing %t, want known %p, present %p and missing %t", one, got, known, present, want)
			}
		}
	}
}
