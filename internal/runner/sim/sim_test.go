package sim

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim/goabi"
	"peerlab.example/peerlab/internal/sim/guest"
	"peerlab.example/peerlab/internal/testcoord/lab"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

func TestWarnsOnceOfUnknownGo(t *testing.T) {
	t.Parallel()
	var s Simulator
	var said []string
	setup := &lab.Setup{Say: func(format string, args ...any) { said = append(said, fmt.Sprintf(format, args...)) }}
	for _, release := range []string{goabi.Releases[0], "go1.99.0", "go1.99.0"} {
		section := fmt.Sprintf("\x09producers\x01\x08language\x01\x02Go%c%s", len(release), release)
		module := fmt.Appendf(nil, "\x00asm\x01\x00\x00\x00\x00%c%s", len(section), section)
		file := testfile.Temp(t, "guest.wasm", module)
		s.retainGuest(setup, &guest.Guest{File: file})
	}
	if len(said) != 1 || !strings.Contains(said[0], "go1.99.0") {
		t.Errorf("got %q, want one warning about go1.99.0", said)
	}
}

func TestIncompleteRunFails(t *testing.T) {
	t.Parallel()
	book := record.New(record.Run{})
	endRecord(book, errors.New("too little address space"), false)
	if run := book.Run(); !run.Over || len(run.Problems) != 1 {
		t.Errorf("got over %t and the problems %v, want a run that is over with one problem", run.Over, run.Problems)
	}
}

func TestAbortFollowsTheFirstFailure(t *testing.T) {
	t.Parallel()
	run := &record.Run{Duration: 2, Steps: []record.Step{{Line: 5, Status: record.Failed, Start: 1, Duration: 1}}}
	run.Problems = []record.Problem{{FailureKind: "panic-no", At: afterFailures(run)}}
	if first := run.Failures()[0]; first.Line != 5 {
		t.Errorf("got the first failure %+v, want the step", first)
	}
}
