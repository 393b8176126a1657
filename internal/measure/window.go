package measure

import (
	"sort"
	"time"

	"peerlab.example/peerlab/internal/record"
)

// window is the time in which one key must arrive. Its mark is the start.
type window struct {
	Mark
	arrivals map[string]arrival // by peer
}

// arrival describes the deliveries of a key at one peer.
type arrival struct {
	delay      time.Duration // of the first
	duplicates int
}

// windows returns the windows of all keys with their arrivals, in the order of time. Each lookup has a
// window. A broadcast has one, however often peers log its start, until the key is used again after it.
func (t *tally) windows(starts, ends []Mark) (all []*window) {
	byKey, repeated := map[keyAt][]*window{}, 0
	for _, start := range starts {
		key := t.keyOf(start)
		if same := byKey[key]; t.Due == AtOthers && len(same) > 0 && start.At <= same[len(same)-1].At+t.Window {
			repeated++
			continue
		}
		w := &window{start, map[string]arrival{}}
		all, byKey[key] = append(all, w), append(byKey[key], w)
	}
	unknown, late := 0, 0
	for _, end := range ends {
		same := byKey[t.keyOf(end)]
		switch w := t.windowOf(end, same); {
		case w != nil:
			w.take(end)
		case end.At < t.Since:
		case len(same) > 0 && same[0].At < end.At:
			late++
		default:
			unknown++
		}
	}
	t.gaps.note(record.Unconfirmed, "repeated", repeated, "%d of the %s events repeat a key within its window; only the first counts", t.From)
	t.gaps.note(record.Unmeasured, "unknown", unknown, "left out %d of the %s events, whose key has no earlier %s event", t.To, t.From)
	t.gaps.note(record.Unmeasured, "late", late, "%d of the %s events came after the window of %s, and do not count", t.To, t.Window)
	return all
}

// keyOf returns the key of a mark. Lookups of different peers may have the same text.
func (t *tally) keyOf(m Mark) keyAt {
	if t.Due == AtOrigin {
		return keyAtOf(m)
	}
	return keyAt{key: m.Text}
}

// windowOf returns the window of a delivery among those of its key, or nil. If several are open, it is
// the oldest that still waits for it, or else the newest.
func (t *tally) windowOf(end Mark, same []*window) (open *window) {
	same = same[sort.Search(len(same), func(i int) bool { return same[i].At+t.Window >= end.At }):]
	for _, w := range same {
		if w.At > end.At && (open != nil || w.At > end.At+earliest) {
			break
		}
		open = w
		if _, arrived := w.arrivals[end.Peer]; !arrived {
			break
		}
	}
	return open
}

func (w *window) take(end Mark) {
	a, again := w.arrivals[end.Peer]
	if again {
		a.duplicates++
	} else {
		a.delay = max(end.At-w.At, 0)
	}
	w.arrivals[end.Peer] = a
}
