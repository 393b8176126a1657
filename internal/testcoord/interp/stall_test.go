package interp

import (
	"testing"

	"peerlab.example/peerlab/internal/testcoord/crew"
)

// Stall pauses a goroutine at once, unless the peer is named idle. The peer sender pauses only before a
// send.
func (l *fakeLife) Stall(s crew.Stall, paused func(site string)) (end func()) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		if l.name != "idle" && (l.name != "sender" || s.Sending) {
			paused("store/db.go:7")
		}
	}()
	return func() { <-done }
}

func TestStall(t *testing.T) {
	t.Parallel()
	const fails = "\nlab sleep 2s\nexpect bob within 1s members alive = 9"
	for lines, want := range map[string]string{
		"lab stall alice for 1s" + fails: "stall alice in store/db.go:7, from 0.000 s to 1.000 s",
		"faults for 5s\nlab stall alice at 1s for 1s\nlab kill alice at 1.5s for 10ms\nend" + fails:   "stall alice in store/db.go:7, from 1.000 s to 1.500 s",
		"faults for 5s\nlab kill alice at 1s for 2s\nlab stall alice at 2s for 1s\nend":               "PASS",
		"lab stall alice for 1s\nexpect alice event fault kind=stall active=false":                    "PASS",
		"lab stall alice for 1h\nlab restart alice\nexpect alice event fault kind=stall active=false": "PASS",

		"lab stall alice for 1s":                          "alice pauses in store/db.go:7",
		"lab stall idle for 1s":                           "the stall paused no goroutine of idle;",
		"lab stall all for 1s":                            "the stall paused no goroutine of idle;",
		"lab stall idle for 1s &\nlab kill idle":          "the stall paused no goroutine of idle;",
		"lab kill alice\nlab stall alice for 1s":          "alice was killed",
		"lab chaos stall at alice for 5s":                 "PASS",
		"lab chaos stall at idle for 5s":                  "no fault was injected",
		"faults for 5s\nlab stall idle at 1s for 1s\nend": "no fault was injected",
	} {
		opt := testOptions{RunOptions: RunOptions{Seed: 1, RunnerName: "sim"}, CheckedFor: "sim"}
		l, _, _ := runSuite(t, "peers alice bob idle\n"+lines, opt, nil)
		wantOutput(t, l, want)
	}
}

// Chaos and "faults" blocks must agree, or a shrunk suite would not reproduce its run.
func TestEditionImpliesSending(t *testing.T) {
	t.Parallel()
	for _, lines := range []string{"lab chaos stall for 5s", "faults for 5s\nlab stall sender at 1s for 1s\nend"} {
		for header, want := range map[string]string{"": "no fault was injected", "edition 2\n": "PASS"} {
			opt := testOptions{RunOptions: RunOptions{Seed: 1, RunnerName: "sim"}, CheckedFor: "sim"}
			l, _, _ := runSuite(t, header+"peers sender\n"+lines, opt, nil)
			wantOutput(t, l, want)
		}
	}
}
