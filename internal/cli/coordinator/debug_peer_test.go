package coordinator

import (
	"io"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim/dump"
)

func TestDebugOffersEachPeerUnlessOneCrashed(t *testing.T) {
	t.Parallel()
	for state, want := range map[dump.State]int{dump.Killed: 1, dump.Looping: 1, dump.Running: 2} {
		cores := []dump.Core{{Peer: "db", State: state}, {Peer: "db", State: dump.Running}, {Peer: "w1", State: dump.Running}}
		if got := candidateCores(&record.Run{}, &dump.Summary{Cores: cores}); len(got) != want {
			t.Errorf("state %d: got %v, want %d cores", state, got, want)
		}
	}
}

func TestDebugAsksForAPeer(t *testing.T) {
	t.Parallel()
	for typed, want := range map[string]string{"\n": "db", "w2\n w1\n": "w1", "": ""} {
		got, err := askForCore(t.Context(), strings.NewReader(typed), io.Discard, []dump.Core{{Peer: "db"}, {Peer: "w1"}})
		if got.Peer != want || (err != nil) != (want == "") {
			t.Errorf("%q: got %q and %v, want %q", typed, got.Peer, err, want)
		}
	}
}
