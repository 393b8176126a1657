package invariant

import (
	"math/rand/v2"
	"strconv"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testkit/need"
)

// randomHistory returns a few operations that write each value only once.
func randomHistory(chance *rand.Rand) []Operation {
	ops := make([]Operation, 2+chance.IntN(7))
	for i := range ops {
		start := time.Duration(2*i + chance.IntN(4))
		o := Operation{Operation: record.Operation{Start: start, End: start + 1 + time.Duration(chance.IntN(4))}}
		recent := strconv.Itoa(i + 1 - chance.IntN(4))
		switch chance.IntN(3) {
		case 0:
			o.Value, o.Result = recent, &recent
		case 1:
			o.Old = recent
			fallthrough
		default:
			o.Write, o.Value = true, strconv.Itoa(i)
		}
		if chance.IntN(4) == 0 {
			o.Err = "timeout"
		}
		ops[i] = o
	}
	return ops
}

func TestUniqueAgreesWithTheSearch(t *testing.T) {
	t.Parallel()
	chance, verdicts := rand.New(rand.NewPCG(1, 2)), map[bool]int{}
	for range 20_000 {
		ops := relevant(randomHistory(chance))
		got, sure := checkUnique(ops)
		if !sure {
			continue
		}
		verdicts[got]++
		if want := (&orderSearch{bytesLeft: maxSearch}).tryOrders(ops) == porcupine.Ok; got != want {
			t.Fatalf("got %t, want %t for %#v", got, want, ops)
		}
	}
	if verdicts[true] < 1000 || verdicts[false] < 1000 {
		t.Errorf("got the verdicts %v, want many of each", verdicts)
	}
}

func TestStaleReadsAgreeWithTheSearch(t *testing.T) {
	t.Parallel()
	chance, stale := rand.New(rand.NewPCG(3, 4)), 0
	for range 20_000 {
		ops := randomHistory(chance)
		for i := range ops { // values repeat
			if ops[i].Value = strconv.Itoa(chance.IntN(3)); ops[i].Old != "" {
				ops[i].Old = strconv.Itoa(chance.IntN(3))
			}
		}
		if ops = relevant(ops); !hasStaleRead(ops) {
			continue
		}
		if stale++; (&orderSearch{bytesLeft: maxSearch}).tryOrders(ops) == porcupine.Ok {
			t.Fatalf("got a stale read, but an order explains %#v", ops)
		}
	}
	if stale < 1000 {
		t.Errorf("got %d stale reads, want many", stale)
	}
}

// TestManyWritesAtOnce checks a history that is too wide for a search.
func TestManyWritesAtOnce(t *testing.T) {
	need.Slow(t)
	t.Parallel()
	access := func(start, end time.Duration, write bool, value string) Operation {
		return Operation{Operation: record.Operation{Line: "x", Start: start, End: end, Result: &value}, Write: write, Value: value}
	}
	var history []Operation
	for i := range 200 {
		history = append(history, access(1, 10, true, strconv.Itoa(i)))
	}
	history = append(history, access(1, 10, false, "7"), access(11, 12, false, "0")) // 7 may be the first value
	if wrong, err := CheckOrder(history); wrong != nil || err != nil {
		t.Errorf("got %v, %v, want a valid order", wrong, err)
	}
	wrong, err := CheckOrder(append(history, access(13, 14, false, "7")))
	if err != nil || wrong == nil || len(wrong.Operations) != 4 {
		t.Errorf("got %v, %v, want a violation with two writes and two reads", wrong, err)
	}
	history = append(history, access(13, 14, true, "1"), access(15, 16, false, "0"))
	if wrong, err := CheckOrder(history); err != nil || wrong == nil {
		t.Errorf("got %v, %v, want a stale read although a value is written twice", wrong, err)
	}
}
