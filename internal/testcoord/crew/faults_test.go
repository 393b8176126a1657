package crew

import (
	"slices"
	"testing"

	"peerlab.example/peerlab/internal/record"
	testcoordv1 "peerlab.example/peerlab/proto/peerlab/testcoord/v1"
)

// TestStrangersAreNoted checks that each socket is noted only once.
func TestStrangersAreNoted(t *testing.T) {
	t.Parallel()
	var got []string
	c := New([]string{"alice", "bob"}, Options{Book: record.New(record.Run{}, func(c record.Change) {
		if c.Noted() != "" {
			got = append(got, c.Noted())
		}
	})})
	sent := Commands{
		{peer: c.peers["alice"], done: &testcoordv1.Done{ResultJson: `{"id":"1","unaffected":["127.0.0.1:7000"]}`}},
		{peer: c.peers["bob"], done: &testcoordv1.Done{ResultJson: `{"id":"1"}`}},
	}
	c.faults.noteStrangers(c, sent, "faults")
	c.faults.noteStrangers(c, sent, "faults")
	want := []string{"alice has its own socket at 127.0.0.1:7000, which faults do not affect; --runner netns affects it, too"}
	if !slices.Equal(got, want) {
		t.Errorf("got notes %q, want %q", got, want)
	}
}
