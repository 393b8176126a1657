//go:build linux && amd64

package slot

import (
	"cmp"
	"slices"
)

// addrRange is a range of addresses.
type addrRange struct {
	at, end    uint64
	protection uint64 // such as PROT_READ; 0 if it is not tracked
}

func (r addrRange) size() uint64 { return r.end - r.at }

// contains reports whether the size bytes from at are within r. It must not overflow, because its
// arguments come from the simulated program, and may be anything.
func (r addrRange) contains(at, size uint64) bool {
	return r.at <= at && at < r.end && size <= r.end-at
}

// addrRanges is sorted, and has no overlaps. It never changes in place, so a snapshot can share it.
type addrRanges []addrRange

func (all addrRanges) size() (sum uint64) {
	for _, r := range all {
		sum += r.size()
	}
	return sum
}

// without removes the addresses of a range.
func (all addrRanges) without(cut addrRange) (rest addrRanges) {
	for _, r := range all {
		if r.at < cut.at {
			rest = append(rest, addrRange{r.at, min(r.end, cut.at), r.protection})
		}
		if r.end > cut.end {
			rest = append(rest, addrRange{max(r.at, cut.end), r.end, r.protection})
		}
	}
	return rest
}

// with adds a range, which replaces what it overlaps. It joins adjacent ranges with the same
// protection.
func (all addrRanges) with(added addrRange) (joined addrRanges) {
	all = append(all.without(added), added)
	slices.SortFunc(all, func(a, b addrRange) int { return cmp.Compare(a.at, b.at) })
	for _, r := range all {
		if n := len(joined); n > 0 && joined[n-1].end == r.at && joined[n-1].protection == r.protection {
			joined[n-1].end = r.end
		} else if r.size() > 0 {
			joined = append(joined, r)
		}
	}
	return joined
}

// findGap returns the first address in a range from which size bytes are free, or 0.
func (all addrRanges) findGap(in addrRange, size uint64) uint64 {
	at := in.at
	for _, r := range all {
		if r.at >= at && r.at-at >= size {
			break
		}
		at = max(at, r.end)
	}
	if !in.contains(at, size) {
		return 0
	}
	return at
}
