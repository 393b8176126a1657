package interp

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/testcoord/crew"
)

func (m fakeMachine) FailSyncs(fail bool)        { _ = m.runner.note(fmt.Sprint(m.name, " fails ", fail)) }
func (m fakeMachine) DelaySyncs(d time.Duration) { _ = m.runner.note(fmt.Sprint(m.name, " takes ", d)) }
func (m fakeMachine) SyncDisk()                  { _ = m.runner.note(m.name + " syncs") }

// FaultySyncs counts one sync in each millisecond, unless the peer is named idle.
func (m fakeMachine) FaultySyncs() crew.FaultySyncs {
	if m.name == "idle" {
		return crew.FaultySyncs{}
	}
	n := int(time.Since(m.runner.start).Milliseconds())
	return crew.FaultySyncs{Failed: n, Delayed: n}
}

// Corrupt finds a log, unless the peer is named idle.
func (m fakeMachine) Corrupt(c crew.Corruption) *crew.Damage {
	if m.name == "idle" || c.Glob == "*.db" {
		return nil
	}
	return &crew.Damage{File: "/data/log", Offset: 1024, Size: 512}
}

var onSimulatedDisks = testOptions{RunOptions: RunOptions{Seed: 1, RunnerName: "sim"}, CheckedFor: "sim"}

// TestDiskFaultsCombine checks that failing, slow and full are independent, and that "ok" heals all of them.
func TestDiskFaultsCombine(t *testing.T) {
	t.Parallel()
	for src, want := range map[string]string{
		"lab disk a failing for 1s / lab disk a full":                               "0s a fails true, 0s a full, 1s a fails false",
		"lab disk a slow 2s / lab disk a slow 3s for 1s":                            "0s a takes 2s, 0s a takes 3s, 1s a takes 2s",
		"d = a echo 2s / lab disk a slow $d / lab disk a sync":                      "0s a takes 2s, 0s a syncs",
		"lab disk a failing / lab sleep 1s / lab disk a ok for 1s":                  "0s a fails true, 1s a ok, 1s a fails false, 2s a ok, 2s a fails true",
		"lab disk a slow 2s / lab sleep 1s / lab disk a ok":                         "0s a takes 2s, 1s a ok, 1s a takes 0s",
		"lab disk a failing for 3s / lab sleep 1s / lab restart a as new":           "0s a fails true",
		"faults for 9s / lab disk a sync at 1s / end":                               "1s a syncs",
		"faults for 9s / lab disk a failing at 0s for 8s / KILL at 1s for 1s / end": "0s a fails true, 1s a fails false",
	} {
		lines := "peers a\n" + strings.NewReplacer(" / ", "\n", "KILL", "lab kill a").Replace(src) + "\nlab sleep 5s"
		l, r, err := runSuite(t, lines, onSimulatedDisks, nil)
		if got := strings.Join(l.runner.did, ", "); err != nil || !r.OK() || got != want {
			t.Errorf("%s: got %q and error %v, want %q\n%s", src, got, err, want, l.out.String())
		}
	}
}

func TestDiskFaultsMustReachSomething(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		lines, want string
		passes      bool
	}{
		{"lab disk alice failing / lab sleep 1s", "", true},
		{"lab disk idle failing / lab sleep 1s", "the fault reached no sync of idle;", false},
		{"lab disk idle slow 1s for 1s / lab sleep 2s", "the fault reached no sync of idle;", false},
		{"lab disk alice,idle failing / lab sleep 1s", "the fault reached no sync of idle;", true},
		{"lab disk alice failing / lab disk alice ok / lab disk alice failing / lab sleep 1s", "no sync of alice;", false},
		{"lab disk alice corrupt", "alice: damaged 512 bytes of /data/log at offset 1024", true},
		{"lab disk alice,idle corrupt", "no data to corrupt at idle;", false},
		{"lab disk alice corrupt *.db", `no data to corrupt at alice in files that match "*.db"`, false},

		{"faults for 5s / lab disk alice slow 1s at 1s for 1s / end", "", true},
		{"faults for 5s / lab disk idle sync at 0s / lab disk idle failing at 1s for 1s / end", "disks got no sync", false},
		{"faults for 5s / lab disk idle corrupt at 1s / end", "there was no data to corrupt", false},
		{"faults for 5s / lab disk all corrupt at 1s / end", "found no data to corrupt at idle", true},
		{"faults for 5s / lab disk all failing at 1s for 1s / end", "reached no sync of idle", true},
		{"lab chaos failing,slow at alice for 5s", "", true},
		{"lab chaos failing,slow at idle for 5s", "disks got no sync", false},
		{"lab chaos corrupt at idle for 5s", "there was no data to corrupt", false},
	} {
		l, r, _ := runSuite(t, "peers alice idle\n"+strings.ReplaceAll(c.lines, " / ", "\n"), onSimulatedDisks, nil)
		wantOutput(t, l, c.want)
		if failures := r.Failures(); r.OK() != c.passes || !c.passes && !failures[0].OnlyInconclusive {
			t.Errorf("%s: want passed=%v, or else inconclusive\n%s", c.lines, c.passes, l.out.String())
		}
	}
}

// TestFailureShowsCorruption checks that later faults do not push the damage out of the explanation.
func TestFailureShowsCorruption(t *testing.T) {
	t.Parallel()
	l, _, _ := runSuite(t, `peers alice bob
lab kill alice
lab disk alice corrupt
lab restart alice
repeat 20
  lab disk bob slow 1s for 1s
  lab sleep 2s
end
expect bob within 1s members alive = 9`, onSimulatedDisks, nil)
	wantOutput(t, l, "corrupt alice (512 bytes of /data/log at offset 1024), at 0.000 s")
	wantOutput(t, l, "disk bob slow 1s, from 38.000 s to 39.000 s")
}

func TestChaosCorruptsAMinority(t *testing.T) {
	t.Parallel()
	const chaos = "\nlab chaos corrupt every 100ms for 5s "
	for src, want := range map[string]int{
		"peers p[1..5]" + chaos + chaos:               2,
		"peers p[1..4]" + chaos:                       1,
		"peers p1" + chaos:                            1,
		"peers p[1..9]" + chaos + "at p[1..3]":        1,
		"peers p[1..5]" + chaos + "at most 4 corrupt": 4,
	} {
		_, r, _ := runSuite(t, src, onSimulatedDisks, nil)
		corrupted := map[string]bool{}
		for _, f := range r.TimedFaults {
			corrupted[f.What] = true
		}
		if len(corrupted) != want {
			t.Errorf("%q: got %v, want %d peers", src, corrupted, want)
		}
	}
}
