package wasm

import "slices"

// Go's compiler divides a function into segments, which are runs of code that jumps enter only at
// the beginning. The variable localPC says which segment runs next. This file turns the jumps
// between segments into structured control flow. A backward jump becomes a branch to a loop, and a
// forward jump a branch out of a block. WebAssembly cannot jump into the middle of a loop. Such a
// jump, and a goroutine that resumes there, set localPC and enter at the head of the loop, which
// dispatches on localPC.

// These are the special values in the fields of a segment.
const (
	fromResume = -1 // in enteredFrom: a goroutine may resume here, so it is entered from outside
	noLoop     = -1 // in loopEnd: no loop begins here
	notOpen    = 0  // in blockDepth and loopDepth: no such block or loop has been opened
)

// findLoops sets two fields of each segment. enteredFrom is the first earlier segment that jumps to
// it, or else its own index. loopEnd is the final segment of the loop that begins there.
func (f *funcRewriter) findLoops() {
	all := f.segments
	for s := range all {
		all[s].enteredFrom, all[s].loopEnd = s, noLoop
		if all[s].resumed {
			all[s].enteredFrom = fromResume
		}
	}
	for s := range all {
		for _, i := range all[s].code {
			if i.op == opJump || i.op == opJumpIf {
				target, backward := &all[i.arg], i.arg <= s
				target.enteredFrom = min(target.enteredFrom, s)
				if backward {
					target.loopEnd = s
				}
			}
		}
	}
	// Loops must nest, so extend each loop to the end of all loops that begin inside it.
	for s := range slices.Backward(all) {
		for inner := s + 1; inner <= all[s].loopEnd; inner++ {
			all[s].loopEnd = max(all[s].loopEnd, all[inner].loopEnd)
		}
	}
}

// open begins a block, a loop or an "if", and returns its depth. A branch names its target by the
// number of blocks in between, which is f.depth minus the target's depth.
func (f *funcRewriter) open(op byte) int {
	f.op(op, void)
	f.depth++
	return f.depth
}

// close ends the innermost block, loop or "if".
func (f *funcRewriter) close() {
	f.op(opEnd)
	f.depth--
	f.reassignBase()
}

// segmentRange is a span: a single segment, or all segments of a loop.
type segmentRange struct{ first, last int }

// enteredBefore reports whether a goroutine resumes in a span, or a segment with an index below
// limit jumps into it.
func (f *funcRewriter) enteredBefore(span segmentRange, limit int) bool {
	segments := f.segments[span.first : span.last+1]
	return slices.ContainsFunc(segments, func(s segment) bool { return s.enteredFrom < limit })
}

// writeRegion writes a region, which is the whole function or the inside of a loop. To get into the
// middle of a region, code sets localPC and goes to its beginning.
func (f *funcRewriter) writeRegion(first, last int) {
	spans := f.spansOf(first, last)
	f.writeRegionEntry(spans)
	for n, span := range spans {
		head, isFirst := &f.segments[span.first], n == 0
		isInnerLoop := head.loopEnd != noLoop && head.loopDepth == notOpen
		if !isFirst && isInnerLoop {
			f.resetPC() // for the code that falls through from the previous span
		}
		if !isFirst && head.blockDepth != notOpen {
			f.close() // forward jumps to this span land here
			head.blockDepth = notOpen
		}
		if isInnerLoop {
			head.loopDepth = f.open(opLoop)
			f.writeRegion(span.first, span.last)
			f.close()
		} else {
			f.writeSegment(span.first)
		}
	}
}

// spansOf divides the segments from first to last into single segments and whole inner loops.
func (f *funcRewriter) spansOf(first, last int) (spans []segmentRange) {
	for s := first; s <= last; {
		span := segmentRange{s, s}
		// A loop that is open already is no inner loop, but the region itself.
		if f.segments[s].loopDepth == notOpen {
			span.last = max(s, f.segments[s].loopEnd)
		}
		spans = append(spans, span)
		s = span.last + 1
	}
	return spans
}

// resetPC writes code that sets localPC to 0, so that the next loop starts at its first segment.
func (f *funcRewriter) resetPC() { f.op(opConst, 0, opSet, localPC) }

// writeRegionEntry writes the beginning of a region. First, it opens a block for each span that is
// the target of a forward jump or a resume. That block ends just before its span. Then it writes
// the dispatch, which branches to the span that localPC selects.
func (f *funcRewriter) writeRegionEntry(spans []segmentRange) {
	regionStart := spans[0].first
	var entries []*segment // the heads of the spans that are entered from outside, the last first
	for _, span := range slices.Backward(spans[1:]) {
		head := &f.segments[span.first]
		if f.enteredBefore(span, span.first) {
			head.blockDepth = f.open(opBlock)
		}
		if f.enteredBefore(span, regionStart) {
			entries = append(entries, head)
		}
	}
	if len(entries) == 0 {
		return
	}
	// Write: if localPC != 0 { for each entry: if localPC >= entry.pc { go to it } }.
	f.op(opGet, localPC)
	f.open(opIf)
	for _, s := range entries {
		f.op(opGet, localPC)
		f.constant(s.pc)
		f.op(opNotLess)
		f.with(opBrIf, f.depth-s.blockDepth)
	}
	f.close()
}

// writeSegment writes the code of a segment. It turns the pseudo-instructions of earlier passes,
// such as opJump, into real branches.
func (f *funcRewriter) writeSegment(s int) {
	accessesFrame := slices.ContainsFunc(f.segments[s].code, func(i instruction) bool { return i.op == opBase })
	if accessesFrame {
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
	all, forward := f.segments, to > from
	// via is where the branch lands. A target without an open block is inside a loop, and the
	// branch must enter at the head of that loop.
	via := to
	for forward && all[via].blockDepth == notOpen {
		via--
	}
	switch {
	case via != to: // tell the dispatch of the loop where to go on
		f.constant(all[to].pc)
		f.op(opSet, localPC)
	case all[to].loopEnd != noLoop:
		f.resetPC()
	}
	if forward {
		f.with(op, f.depth-all[via].blockDepth)
	} else {
		f.with(op, f.depth-all[to].loopDepth)
	}
}
