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
	// present is the latest read that had the value, and absent the latest that lacked it. Reads
	// are ordered by their starts.
	present, absent *operation
	// repeated is the first read that had the value more than once, or nil. copies says how often.
	repeated *operation
	copies   int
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

	regressions []regression // in the order of their ends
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
	} else if o.isRead() {
		o.shownBefore = slices.Clone(v.readers[o.Peer].with)
	}
}

// end records the end of an operation. To save memory, it drops the reply to a read and the list
// that was decoded from it. It also replaces a long o.Result, the text for the record, with its
// difference from the previous read, unless another checker needs whole reads.
func (v *valueTracker) end(o *operation, wholeReads bool) {
	const long = 500 // bytes
	defer func() { o.shownBefore = nil }()
	if !o.Passed() {
		return
	}
	list, isRead := answerValue[[]int](o)
	if !isRead {
		if tracked := &v.all[v.indexes[o.number(v.field)]]; tracked.known == nil {
			tracked.known = o
		}
		return
	}
	r := v.readers[o.Peer]
	v.see(r, o, list)
	slices.Sort(list)
	if !wholeReads && o.Result != nil && len(*o.Result) > long {
		o.Result, o.Difference = nil, difference(r.previous, list)
	}
	r.previous, o.value, o.answer = list, nil, nil
}

// see notes which values a read has returned.
func (v *valueTracker) see(r *peerReads, read *operation, list []int) {
	copies := make([]int, len(v.all))
	for _, n := range list {
		if i, sent := v.indexes[n]; sent {
			copies[i]++
		} else {
			v.early[n] = true
		}
	}
	v.noteRegression(read, copies)
	r.latest = later(r.latest, read)
	r.with = append(r.with, make([]*operation, len(v.all)-len(r.with))...)
	for i := range v.all {
		tracked := &v.all[i]
		if copies[i] > 1 && tracked.repeated == nil {
			tracked.repeated, tracked.copies = read, copies[i]
		}
		if copies[i] == 0 {
			tracked.absent = later(tracked.absent, read)
			continue
		}
		tracked.present, r.with[i] = later(tracked.present, read), later(r.with[i], read)
		if tracked.known == nil {
			tracked.known = read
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

// lastReadWith returns the latest read of a peer that had a value, or nil.
func (v *valueTracker) lastReadWith(peer string, tracked trackedValue) *operation {
	if with := v.readers[peer].with; tracked.index < len(with) {
		return with[tracked.index]
	}
	return nil
}

// readHas reports whether a read, which must be the latest of its peer, returned a value.
func (v *valueTracker) readHas(read *operation, tracked trackedValue) bool {
	return v.lastReadWith(read.Peer, tracked) == read
}

// missingIn returns copies of the known values that one of the reads lacks. In each copy, absent is
// that read. Each read must be the latest of its peer.
func (v *valueTracker) missingIn(reads ...*operation) (missing []trackedValue) {
	for _, tracked := range v.all {
		lacks := func(o *operation) bool { return o.Passed() && tracked.known != nil && !v.readHas(o, tracked) }
		if i := slices.IndexFunc(reads, lacks); i >= 0 {
			tracked.absent = reads[i]
			missing = append(missing, tracked)
		}
	}
	return missing
}

// unknownSoFar returns a function that reports whether a value was not yet known at this call.
func (v *valueTracker) unknownSoFar() func(trackedValue) bool {
	earlier := slices.Clone(v.all)
	return func(t trackedValue) bool { return t.index >= len(earlier) || earlier[t.index].known == nil }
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
