package workload

import (
	"slices"
	"strconv"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// trackedValue records what happened to one value of a set.
type trackedValue struct {
	number int        // the value itself
	index  int        // in valueTracker.all
	add    *operation // the request that added it
	// known is the first operation that confirmed the value: its acknowledged add, or a read that
	// returned it. All later reads should have the value. It is nil if nothing has confirmed it.
	known *operation
	// present and absent are the reads with and without the value that started last.
	present, absent *operation
}

// valueTracker tracks the values of a set while a workload runs. Each read returns the whole set,
// so keeping all reads would take quadratic memory. It keeps only the latest reads with and without
// each value.
type valueTracker struct {
	field   string // the field of an add request that holds the value
	all     []trackedValue
	indexes map[int]int  // maps each value to its index in all
	early   map[int]bool // the numbers that a read returned before they were sent
	readers map[string]*peerReads
}

// peerReads is what a peer has returned.
type peerReads struct {
	latest   *operation   // the successful read that started last
	with     []*operation // by the index of a value: the latest read that had it, or nil
	previous []int        // the sorted values of the read that ended last
}

func newValues(field string, peers []string) *valueTracker {
	v := &valueTracker{field: field, indexes: map[int]int{}, early: map[int]bool{}, readers: map[string]*peerReads{}}
	for _, peer := range peers {
		v.readers[peer] = &peerReads{}
	}
	return v
}

// begin notes the start of an operation.
func (v *valueTracker) begin(o *operation) {
	if n, ok := o.request[v.field].(int); ok {
		v.indexes[n] = len(v.all)
		v.all = append(v.all, trackedValue{number: n, index: len(v.all), add: o})
	}
}

// end records the end of an operation. To save memory, it drops the list of a read. Unless whole is
// set, it also replaces a long result with its difference from the previous read.
func (v *valueTracker) end(o *operation, whole bool) {
	const long = 500 // bytes
	if !o.Passed() {
		return
	}
	list, isRead := answerValue[[]int](o)
	if !isRead {
		if one := &v.all[v.indexes[o.number(v.field)]]; one.known == nil {
			one.known = o
		}
		return
	}
	r := v.readers[o.Peer]
	v.see(r, o, list)
	slices.Sort(list)
	if !whole && o.Result != nil && len(*o.Result) > long {
		o.Result, o.Difference = nil, difference(r.previous, list)
	}
	r.previous, o.value, o.answer = list, nil, nil
}

// see notes which values a read has returned.
func (v *valueTracker) see(r *peerReads, read *operation, list []int) {
	has := make([]bool, len(v.all))
	for _, n := range list {
		if i, sent := v.indexes[n]; sent {
			has[i] = true
		} else {
			v.early[n] = true
		}
	}
	r.latest = later(r.latest, read)
	r.with = append(r.with, make([]*operation, len(v.all)-len(r.with))...)
	for i := range v.all {
		one := &v.all[i]
		if !has[i] {
			one.absent = later(one.absent, read)
			continue
		}
		one.present, r.with[i] = later(one.present, read), later(r.with[i], read)
		if one.known == nil {
			one.known = read
		}
	}
}

// later returns the operation that began later. old may be nil.
func later(old, o *operation) *operation {
	if old != nil && old.startSeq > o.startSeq {
		return old
	}
	return o
}

// lastWith returns the latest read of a peer that had a value, or nil.
func (v *valueTracker) lastWith(peer string, one trackedValue) *operation {
	if with := v.readers[peer].with; one.index < len(with) {
		return with[one.index]
	}
	return nil
}

// missingIn returns the known values that one of the reads lacks. Each read must be the latest of its peer.
func (v *valueTracker) missingIn(reads ...*operation) (missing []trackedValue) {
	for _, one := range v.all {
		lacks := func(o *operation) bool { return o.Passed() && one.known != nil && v.lastWith(o.Peer, one) != o }
		if i := slices.IndexFunc(reads, lacks); i >= 0 {
			one.absent = reads[i]
			missing = append(missing, one)
		}
	}
	return missing
}

// difference compares two sorted lists, as in "57 values; new: 1000055 1000056; gone: 1000003".
func difference(before, after []int) string {
	const most = 100 // so that a peer whose answers jump back and forth does not fill the record
	text := phrase.Counted(len(after), "value")
	if added := without(after, before); len(added) > 0 {
		text += "; new: " + phrase.JoinFirst(added, most, " ")
	}
	if gone := without(before, after); len(gone) > 0 {
		text += "; gone: " + phrase.JoinFirst(gone, most, " ")
	}
	return text
}

// without returns the numbers of a sorted list that another one lacks.
func without(all, others []int) (rest []string) {
	for _, n := range all {
		for len(others) > 0 && others[0] < n {
			others = others[1:]
		}
		if len(others) == 0 || others[0] != n {
			rest = append(rest, strconv.Itoa(n))
		}
	}
	return rest
}
