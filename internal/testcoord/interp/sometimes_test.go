package interp

import (
	"slices"
	"testing"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

// TestSometimes checks that the step passes in any case, and records whether a peer saw it.
func TestSometimes(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, `peers alice bob
all init
alice msg one
sometimes all within 5s event message text=one
sometimes all event message text=two
sometimes all within 2s event message text=three &
alice msg three
sometimes bob output = x
`, testOptions{}, nil)
	if err != nil || !r.OK() {
		t.Fatalf("error %v, want a passed run\n%s", err, l.out.String())
	}
	seen := slices.DeleteFunc(slices.Clone(r.Steps), func(s record.Step) bool { return !s.Seen })
	lines := phrase.Each(seen, func(s record.Step) int { return s.Line })
	slices.Sort(lines)
	if !slices.Equal(lines, []int{4, 6}) {
		t.Errorf("the lines %v were true, want 4 and 6", lines)
	}
}

// TestSometimesWithLostEvents checks that the step passes, and does not count as true.
func TestSometimesWithLostEvents(t *testing.T) {
	t.Parallel()
	opt := testOptions{RunOptions: RunOptions{Options: crew.Options{KeepEvents: 1}}}
	l, r, _ := runSuite(t, "peers alice bob\nall init\nsometimes all members alive = 1\n", opt, nil)
	if !r.OK() || r.Missed == 0 || r.Steps[1].Seen {
		t.Errorf("want a pass with lost events, and nothing true\n%s", &l.out)
	}
}
