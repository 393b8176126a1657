//go:build linux && amd64

package slot

import (
	"cmp"
	"slices"
)

// span is a range of addresses.
type span struct {
	at, end    uint64
	protection uint64 // only in kernelState.mappings
}

func (r span) size() uint64 { return r.end - r.at }

// has reports whether a range is within r. It allows any numbers, because they come from a guest.
func (r span) has(at, size uint64) bool { return r.at <= at && at < r.end && size <= r.end-at }

// spans is sorted, and has no overlaps. It never changes in place, so a snapshot can share it.
type spans []span

func (all spans) size() (sum uint64) {
	for _, r := range all {
		sum += r.size()
	}
	return sum
}

// without removes the addresses of a span.
func (all spans) without(cut span) (rest spans) {
	for _, r := range all {
		if r.at < cut.at {
			rest = append(rest, span{r.at, min(r.end, cut.at), r.protection})
		}
		if r.end > cut.end {
			rest = append(rest, span{max(r.at, cut.end), r.end, r.protection})
		}
	}
	return rest
}

// with adds a span, which replaces what it overlaps, and joins equal neighbors.
func (all spans) with(added span) (joined spans) {
	all = append(all.without(added), added)
	slices.SortFunc(all, func(a, b span) int { return cmp.Compare(a.at, b.at) })
	for _, r := range all {
		if n := len(joined); n > 0 && joined[n-1].end == r.at && joined[n-1].protection == r.protection {
			joined[n-1].end = r.end
		} else if r.size() > 0 {
			joined = append(joined, r)
		}
	}
	return joined
}

// gap returns the first address in a span from which size bytes are free, or 0.
func (all spans) gap(in span, size uint64) uint64 {
	at := in.at
	for _, r := range all {
		if r.at >= at && r.at-at >= size {
			break
		}
		at = max(at, r.end)
	}
	if !in.has(at, size) {
		return 0
	}
	return at
}
