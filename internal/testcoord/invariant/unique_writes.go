package invariant

import (
	"cmp"
	"math"
	"slices"
	"sort"
	"time"
)

// This file checks the linearizability of a register without a search. That is possible if each
// value is written only once, because each read then identifies its write. The operations are
// grouped into blocks, such as a write and its reads, which no other operation can come between.
// The history is linearizable if each block has a valid order, and no two blocks must each precede
// the other. See Gibbons and Korach, "Testing Shared Memories", 1997.

// never is later than any time of a run, and -never is earlier.
const never = time.Duration(math.MaxInt64)

// end returns the latest time at which an operation can take effect.
func (o Operation) end() time.Duration {
	if !o.Passed() {
		return never
	}
	return o.End
}

// observedValue returns the value that an operation finds if it takes effect. ok is false for a
// plain write.
func (o Operation) observedValue() (value string, ok bool) {
	if o.Write {
		return o.Old, o.Old != ""
	}
	return o.Value, o.Passed() && !o.noResult
}

// checkUnique reports whether some order explains all results. sure is false if only a search can
// tell: if a value is written twice, or if the answer depends on the register's unknown initial
// value.
func checkUnique(ops []Operation) (explained, sure bool) {
	writes, ok := uniqueWrites(ops)
	if !ok {
		return false, false
	}
	if inOrder(ops, writes) {
		return true, true
	}
	// If even the relaxed history has no valid order, the real one certainly has none.
	ops = withoutInitialValue(ops, writes)
	writes, _ = uniqueWrites(ops)
	return false, !inOrder(ops, writes)
}

// uniqueWrites returns the writes by their values. ok is false if a value is written twice, or if
// an operation has a custom model.
func uniqueWrites(ops []Operation) (writes map[string]Operation, ok bool) {
	writes = map[string]Operation{}
	for _, o := range ops {
		if _, twice := writes[o.Value]; o.apply != nil || o.Write && twice {
			return nil, false
		}
		if o.Write {
			writes[o.Value] = o
		}
	}
	return writes, true
}

// inOrder reports whether some order explains all results, if no write repeats the register's
// initial value.
func inOrder(ops []Operation, writes map[string]Operation) bool {
	blocks, ok := blocksOf(ops, writes)
	return ok && !interleave(blocks)
}

// withoutInitialValue relaxes a history. The initial value of a register is unknown, and may equal
// one that is written later. So it drops the reads that may have seen the initial value, and the
// conditions of compare-and-sets that may have seen it. A passed operation that saw a value which
// nobody wrote stays, because that value can only be the initial one.
func withoutInitialValue(ops []Operation, writes map[string]Operation) (rest []Operation) {
	ended := slices.DeleteFunc(slices.Clone(ops), func(o Operation) bool { return !o.Passed() || o.noResult && !o.Write })
	slices.SortFunc(ended, func(a, b Operation) int { return cmp.Compare(a.End, b.End) })
	replacedBy := map[string]time.Duration{} // when each value, if it was the initial one, was certainly gone
	for _, o := range ops {
		value, sees := o.observedValue()
		if _, known := replacedBy[value]; sees && !known {
			replacedBy[value] = never
			if i := slices.IndexFunc(ended, func(e Operation) bool { return e.Write || e.Value != value }); i >= 0 {
				replacedBy[value] = ended[i].End
			}
		}
		_, written := writes[value]
		maySeeInitial := sees && o.Start <= replacedBy[value]
		if maySeeInitial && (written || !o.Passed()) {
			if !o.Write {
				continue
			}
			o.Old = ""
		}
		rest = append(rest, o)
	}
	return rest
}

// opBlock summarizes operations that are adjacent in every valid order: a write, its reads, the
// compare-and-set that replaces its value, the reads of that value, and so on. It keeps their
// earliest end and their latest start.
type opBlock struct{ firstEnd, lastStart time.Duration }

// extend adds operations that come after all others of the block. It reports whether their times
// allow that.
func (b *opBlock) extend(ops ...Operation) bool {
	before := b.lastStart
	for _, o := range ops {
		if o.end() < before {
			return false
		}
		b.firstEnd, b.lastStart = min(b.firstEnd, o.end()), max(b.lastStart, o.Start)
	}
	return true
}

// effectiveValues returns the values that the register must have had: those that were read or
// acknowledged, and the old values of the compare-and-sets that wrote them.
func effectiveValues(ops []Operation, writes map[string]Operation) map[string]bool {
	had := map[string]bool{}
	for _, o := range ops {
		provesValue := o.Passed() && (o.Write || !o.noResult)
		// Follow the chain of compare-and-sets backwards.
		for value, more := o.Value, provesValue; more && !had[value]; {
			had[value] = true
			value = writes[value].Old
			more = value != ""
		}
	}
	return had
}

// blocksOf returns the blocks of a history. ok is false if one of them has no valid order.
func blocksOf(ops []Operation, writes map[string]Operation) (blocks []opBlock, ok bool) {
	had := effectiveValues(ops, writes)
	// A swap is a compare-and-set that took effect. Both maps are keyed by the value that was
	// found.
	reads, swaps := map[string][]Operation{}, map[string]Operation{}
	for _, o := range ops {
		if value, sees := o.observedValue(); sees && !o.Write {
			reads[value] = append(reads[value], o)
		} else if sees && had[o.Value] {
			swaps[value] = o
		}
	}
	// unplaced counts the values that are in no block yet. Some remain if two swaps found the same
	// value, or if swaps form a cycle.
	unplaced := len(had)
	for value := range had {
		w, written := writes[value]
		b := opBlock{firstEnd: w.end(), lastStart: w.Start}
		switch {
		case !written:
			// This is the initial value. The +1 makes two such blocks interleave, which is illegal.
			b = opBlock{firstEnd: -never, lastStart: -never + 1}
		case w.Old != "": // a swap belongs to the block of the value that it replaced
			continue
		}
		// Follow the chain of swaps, and add the reads of each value.
		for more := true; more; unplaced-- {
			next, swapped := swaps[value]
			if !b.extend(reads[value]...) || swapped && !b.extend(next) {
				return nil, false
			}
			value, more = next.Value, swapped
		}
		blocks = append(blocks, b)
	}
	return blocks, unplaced == 0
}

// interleave reports whether two blocks must each come before the other. A must precede B if
// A.firstEnd < B.lastStart.
func interleave(blocks []opBlock) bool {
	slices.SortFunc(blocks, func(a, b opBlock) int { return cmp.Compare(a.firstEnd, b.firstEnd) })
	latest := []time.Duration{-never} // latest[n] is the last start in the first n blocks
	for i, b := range blocks {
		// blocks[:before] must precede b. Look for one among them that b must precede, too.
		before := sort.Search(i, func(n int) bool { return blocks[n].firstEnd >= b.lastStart })
		if latest[before] > b.firstEnd {
			return true
		}
		latest = append(latest, max(latest[i], b.lastStart))
	}
	return false
}
