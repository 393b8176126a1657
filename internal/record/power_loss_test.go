package record

import (
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestLostAndRead(t *testing.T) {
	t.Parallel()
	b := New(Run{})
	for _, at := range []time.Duration{time.Second, 3 * time.Second, 5 * time.Second} {
		log := LostFile{Path: "log", Bytes: 3, SizeBefore: 10, SizeAfter: 7}
		b.Write(Change{PowerLoss: &PowerLoss{Peer: "a", At: at, Files: []LostFile{log, {Path: "unread"}}}})
		log.Read = at + time.Second
		b.Write(Change{LostRead: &LostRead{"a", at, log}})
	}
	b.Write(Change{PowerLoss: &PowerLoss{Peer: "b"}})
	for i := range 2 * MaxLostFiles {
		b.Write(Change{LostRead: &LostRead{"b", 0, LostFile{Path: fmt.Sprint(i), Undone: "creation", Read: time.Second}}})
	}
	want := []string{
		"a: power loss at 3.000 s took 3 of 10 bytes from log; read at 4.000 s; 1 other power cut changed it too",
		"b: power loss at 0.000 s undid the creation of 99; looked up at 1.000 s",
		"b: power loss at 0.000 s undid the creation of 98; looked up at 1.000 s",
		"and 48 more files, which --report lists",
	}
	if diff := cmp.Diff(want, b.Run().LostAndRead(Explanation{Moment: 4 * time.Second}, nil)); diff != "" {
		t.Errorf("all peers: %s", diff)
	}
	if diff := cmp.Diff(want[:1], b.Run().LostAndRead(Explanation{Moment: 4 * time.Second}, []string{"a"})); diff != "" {
		t.Errorf("one peer: %s", diff)
	}
}

func TestLostValueShowsThePowerLossesOfItsPeriod(t *testing.T) {
	t.Parallel()
	const s = time.Second
	var run Run
	for i, peer := range []string{"b", "a", "b", "a", "c"} {
		at := time.Duration(i) * s
		log := LostFile{Path: "log", Undone: "creation", Read: at + s}
		run.PowerLosses = append(run.PowerLosses, PowerLoss{Peer: peer, At: at, Files: []LostFile{log}})
	}
	all := []string{
		"a: power loss at 1.000 s undid the creation of log; looked up at 2.000 s; 1 other power cut changed it too",
		"b: power loss at 2.000 s undid the creation of log; looked up at 3.000 s; 1 other power cut changed it too",
		"c: power loss at 4.000 s undid the creation of log; looked up at 5.000 s",
	}
	for seen, want := range map[bool][]string{false: all, true: all[:2]} {
		failure := Explanation{Moment: 9 * s, Evidence: &Evidence{Loss: &Loss{From: s / 2, To: 3 * s, Seen: seen}}}
		if diff := cmp.Diff(want, run.LostAndRead(failure, nil)); diff != "" {
			t.Errorf("seen %v: %s", seen, diff)
		}
	}
}
