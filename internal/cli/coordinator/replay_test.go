package coordinator

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/internal/record"
	runnersim "peerlab.example/peerlab/internal/runner/sim"
	"peerlab.example/peerlab/internal/testcoord/lab"
	"peerlab.example/peerlab/internal/testcoord/suite"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

func TestLongReplayShowsProgress(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var got []string
		book := record.New(record.Run{})
		stop := showReplay(t.Context(), book, func(format string, args ...any) { got = append(got, fmt.Sprintf(format, args...)) })
		<-time.After(15 * time.Second)
		book.Write(record.Change{Event: &record.Event{At: 42 * time.Second, Event: &eventv1.Event{}}})
		<-time.After(10 * time.Second)
		stop()
		want := []string{"still replaying, after 20s; the latest event is at 42s"}
		if !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestPromptOpensAtTheMomentOfTheFailure(t *testing.T) {
	t.Parallel()
	for moment, want := range map[time.Duration]time.Duration{0: 21 * time.Second, time.Second: 1000200 * time.Microsecond} {
		step := record.Step{Status: record.Failed, Start: time.Second, Duration: 20 * time.Second}
		step.Moment = moment
		if got := (&record.Run{Steps: []record.Step{step}}).FailureTime(); got != want {
			t.Errorf("with the moment %s: got %s, want %s", moment, got, want)
		}
	}
}

// unbuilt is a simulator that has checksums without a build.
type unbuilt struct{ runnersim.Simulator }

func (*unbuilt) Sums(*suite.Suite, *record.Run) (*runnersim.Sums, error) {
	return &runnersim.Sums{}, nil
}

func TestReplayOfWebAssemblyOverridesTheSuitesDefault(t *testing.T) {
	t.Parallel()
	for _, fast := range []bool{false, true} {
		got := replayCommand(&unbuilt{}, &lab.Setup{}, &suite.Suite{File: "x.lab", Fast: fast}, 7, time.Second, nil)
		if strings.HasSuffix(got, " --runner sim x.lab") != fast {
			t.Errorf("got %q for a suite whose Fast is %t", got, fast)
		}
	}
}
