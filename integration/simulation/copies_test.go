package simulation

import (
	"maps"
	"path/filepath"
	"slices"
	"testing"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/host"
)

// TestCopiedBeginning runs a seed three times in one process. The third run continues from a copy of
// machines that have started for the second one, and must be the same as the first one.
func TestCopiedBeginning(t *testing.T) {
	t.Parallel()
	if _, err := shared(); err != nil { // builds the guest
		t.Fatal(err)
	}
	h, err := host.New(t.Context(), filepath.Join(guestDir, "guest.wasm"), filepath.Join(guestDir, "compiled"))
	if err != nil {
		t.Fatal(err)
	}
	var runs []*record.Run
	var logs []map[string]string
	for _, seed := range []uint64{1, 1, 1, 2} {
		book := record.New(record.Run{Peers: []string{"p1", "p2", "p3", "p4", "p5"}})
		log, err := h.Run(t.Context(), specOf(seed, loss), book)
		if err != nil || !book.Run().OK() {
			t.Fatal(err, book.Run().Failures())
		}
		runs, logs = append(runs, book.Run()), append(logs, log)
	}
	if d := sim.Diff(runs[0], runs[2]); d != "" || !maps.Equal(logs[0], logs[2]) {
		t.Errorf("a run from a copy is not the same: %s", d)
	}
	if sim.Diff(runs[0], runs[3]) == "" {
		t.Error("another seed gave the same run")
	}
}

// TestAbruptEnd checks that a run whose peers skip the graceful shutdown is the same until its
// cleanup is over, and that peers still shut down gracefully after a failure.
func TestAbruptEnd(t *testing.T) {
	t.Parallel()
	const src = "peers alice bob\nall init\nexpect all within 10s members alive = 2\n"
	end := func(src string, abrupt bool) *record.Run {
		spec := specOf(1, src)
		spec.Abrupt = abrupt
		r, err := run(t, spec)
		if err != nil {
			t.Fatal(err)
		}
		return r
	}
	const cleanup = "cleanup\nalice msg bye\nend\n"
	polite, abrupt := end(src+cleanup, false), end(src+cleanup, true)
	if !abrupt.OK() || abrupt.Lives[0].End != "end" || abrupt.Lives[0].To >= polite.Lives[0].To {
		t.Errorf("got the ends %+v and %+v, and the failures %v", polite.Lives, abrupt.Lives, abrupt.Failures())
	}
	steps := func(r *record.Run) *record.Run {
		last := r.Steps[len(r.Steps)-1]
		later := func(e record.Event) bool { return e.At > last.Start+last.Duration }
		return &record.Run{Steps: r.Steps, Events: slices.DeleteFunc(r.Events, later)}
	}
	if d := sim.Diff(steps(polite), steps(abrupt)); d != "" {
		t.Errorf("the runs differ before their end: %s", d)
	}
	const failing = src + "expect alice within 1s members alive = 3\n"
	if d := sim.Diff(end(failing, false), end(failing, true)); d != "" {
		t.Errorf("runs that fail differ: %s", d)
	}
}
