package wasm

import "slices"

// Go's compiler divides a function into segments, which are runs of code that jumps enter only at
// the beginning. The variable localPC says which segment runs next. This file turns the jumps
// between segments into structured control flow. A backward jump becomes a branch to a loop, and a
// forward jump a branch out of a block. WebAssembly cannot jump into the middle of a loop. Such a
// jump, and a goroutine that resumes there, set localPC and enter at the head of the loop, which
// dispatches on localPC.

// findLoops sets two fields of each segment. from is the first earlier segment that jumps to it, or
// else its own index, but -1 if a goroutine may resume there. last is the final segment of the loop
// that begins there, or -1 if none does. Loops that overlap are extended until one contains the
// other.
func (f *funcRewriter) findLoops() {
	all := f.segments
	for s := range all {
		all[s].from, all[s].last = s, -1
		if all[s].resumed {
			all[s].from = -1
		}
	}
	for s := range all {
		for _, i := range all[s].code {
			if i.op == opJump || i.op == opJumpIf {
				to := &all[i.arg]
				to.from = min(to.from, s)
				if i.arg <= s {
					to.last = s
				}
			}
		}
	}
	for s := range slices.Backward(all) {
		for inner := s + 1; inner <= all[s].last; inner++ {
			all[s].last = max(all[s].last, all[inner].last)
		}
	}
}

// open begins a block, and returns its depth.
func (f *funcRewriter) open(op byte) int {
	f.op(op, void)
	f.depth++
	return f.depth
}

func (f *funcRewriter) close() {
	f.op(opEnd)
	f.depth--
	f.reassignBase()
}

// segmentRange is a segment, or the segments of a loop.
type segmentRange struct{ first, last int }

// enteredBefore reports whether a goroutine resumes in a span, or a segment with an index below before
// jumps into it.
func (f *funcRewriter) enteredBefore(p segmentRange, before int) bool {
	return slices.ContainsFunc(f.segments[p.first:p.last+1], func(s segment) bool { return s.from < before })
}

// writeRegion writes the whole function or the inside of a loop. To get into the middle of a
// region, code sets localPC and goes to its beginning.
func (f *funcRewriter) writeRegion(first, last int) {
	// Divide the region into spans: single segments, and whole inner loops. A segment's field loop
	// is nonzero once its loop has been opened, which means that it is the region itself.
	var spans []segmentRange
	for s := first; s <= last; s++ {
		p := segmentRange{s, s}
		if f.segments[s].loop == 0 {
			p.last = max(s, f.segments[s].last)
		}
		spans, s = append(spans, p), p.last
	}
	f.writeRegionEntry(spans)
	for n, p := range spans {
		s := &f.segments[p.first]
		loops := s.last >= 0 && s.loop == 0
		if n > 0 && loops {
			f.op(opConst, 0, opSet, localPC)
		}
		if n > 0 && s.label > 0 {
			f.close()
			s.label = 0
		}
		if loops {
			s.loop = f.open(opLoop)
			f.writeRegion(p.first, p.last)
			f.close()
		} else {
			f.writeSegment(p.first)
		}
	}
}

// writeRegionEntry writes the beginning of a region: a block for each span that a jump leads to, and the
// branches that follow localPC.
func (f *funcRewriter) writeRegionEntry(spans []segmentRange) {
	var entries []*segment
	for _, p := range slices.Backward(spans[1:]) {
		if f.enteredBefore(p, p.first) {
			f.segments[p.first].label = f.open(opBlock)
		}
		if f.enteredBefore(p, spans[0].first) {
			entries = append(entries, &f.segments[p.first])
		}
	}
	if len(entries) == 0 {
		return
	}
	f.op(opGet, localPC)
	f.open(opIf)
	for _, s := range entries {
		f.op(opGet, localPC)
		f.constant(s.pc)
		f.op(opNotLess)
		f.with(opBrIf, f.depth-s.label)
	}
	f.close()
}

// writeSegment writes the code of a segment.
func (f *funcRewriter) writeSegment(s int) {
	if slices.ContainsFunc(f.segments[s].code, func(i instruction) bool { return i.op == opBase }) {
		f.checkFrameBounds()
	}
	for _, i := range f.segments[s].code {
		switch i.op {
		case opJump:
			f.jump(opBr, s, i.arg)
		case opJumpIf:
			f.jump(opBrIf, s, i.arg)
		case opUnwindIf:
			f.with(opBrIf, f.depth-unwindDepth)
		case opPanicIf:
			f.panicIf(i)
		case opBlock, opLoop, opIf:
			f.op(i.raw...)
			f.depth++
		case opEnd:
			f.close()
		default:
			f.op(i.raw...)
		}
	}
}

// jump writes a branch from one segment to another. op is opBr or opBrIf.
func (f *funcRewriter) jump(op byte, from, to int) {
	all, via := f.segments, to
	for to > from && all[via].label == 0 {
		via-- // a jump into a loop must enter at its head
	}
	if via != to {
		f.constant(all[to].pc)
		f.op(opSet, localPC)
	} else if all[to].last >= 0 {
		f.op(opConst, 0, opSet, localPC)
	}
	if to > from {
		f.with(op, f.depth-all[via].label)
	} else {
		f.with(op, f.depth-all[to].loop)
	}
}
