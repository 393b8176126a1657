package interp

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

// TestStepsAndLivesAreRecorded checks the changes that a follower receives during a run.
func TestStepsAndLivesAreRecorded(t *testing.T) {
	t.Parallel()
	var mu sync.Mutex
	var steps, lives []string
	follow := func(c record.Change) {
		mu.Lock()
		defer mu.Unlock()
		switch {
		case c.Step != nil:
			steps = append(steps, fmt.Sprintf("%d %s", c.Step.Line, c.Step.Status))
		case c.Life != nil:
			lives = append(lives, fmt.Sprintf("%s %s%s", c.Life.Peer, c.Life.State, c.Life.End))
		}
	}
	_, r, err := runSuite(t, `peers alice
lab sleep 1s
alice sleep 2s &
wait
lab freeze alice
lab thaw alice
lab kill alice
lab restart alice
alice fail
alice noop
`, testOptions{Follow: follow}, nil)
	if err != nil {
		t.Error(err)
	}
	want := "2 running, 2 passed, 3 running, 4 running, 3 passed, 4 passed, 5 running, 5 passed, 6 running, 6 passed, 7 running, 7 passed, " +
		"8 running, 8 passed, 9 running, 9 failed, 10 skipped"
	if d := cmp.Diff(want, strings.Join(steps, ", ")); d != "" {
		t.Errorf("steps (-want +got):\n%s", d)
	}
	want = "alice starting, alice up, alice frozen, alice up, alice kill, alice starting, alice up, alice end"
	if d := cmp.Diff(want, strings.Join(lives, ", ")); d != "" {
		t.Errorf("lives (-want +got):\n%s", d)
	}
	if l := r.Lives; len(l) != 2 || l[0].From != 0 || l[0].To != 3*time.Second || l[1].From != 3*time.Second {
		t.Errorf("got lives %+v, want 0s to 3s, and a second life from 3s", l)
	}
}

// TestEventsOfRestartedPeer checks that the events of a restarted peer are recorded, although their
// numbers begin at 1 again.
func TestEventsOfRestartedPeer(t *testing.T) {
	t.Parallel()
	_, r, err := runSuite(t, "peers alice bob\nall init\nlab restart bob\nbob init\nlab freeze bob\nlab thaw bob\n", testOptions{}, nil)
	if err != nil || !r.OK() {
		t.Errorf("error %v, result %+v, want a passed run", err, r)
	}
	got := phrase.Each(r.Events, func(e record.Event) string { return fmt.Sprint(e.GetNode(), " ", e.Life) })
	slices.Sort(got)
	if got, want := slices.Compact(got), []string{"alice 0", "bob 0", "bob 1"}; !slices.Equal(got, want) {
		t.Errorf("there are events of %q, want %q", got, want)
	}
}

func TestWaiting(t *testing.T) {
	t.Parallel()
	var got [][]string
	_, _, err := runSuite(t, `peers alice bob carol
alice init
lab kill carol
lab freeze bob
alice sleep 10s &
expect all within 3s members alive = 1
wait
`, testOptions{RunOptions: RunOptions{KeepGoing: true}}, func(l *fakeLab, _ context.CancelFunc) {
		time.Sleep(time.Second)
		got = append(got, l.c.Waiting())
		time.Sleep(5 * time.Second)
		got = append(got, l.c.Waiting())
	})
	if d := cmp.Diff([][]string{{"alice", "bob"}, {"alice", "line 5"}}, got); d != "" || err != nil {
		t.Errorf("error %v, results of Waiting (-want +got):\n%s", err, d)
	}
}

func TestWaitingForTheStart(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t, "peers alice bob\nalice noop\n", testOptions{RunOptions: RunOptions{Options: crew.Options{StartTimeout: 5 * time.Second}}})
		l.runner.mute = map[string]bool{"bob": true}
		time.AfterFunc(time.Second, func() {
			if got := l.c.Waiting(); !slices.Equal(got, []string{"bob"}) {
				t.Errorf("waiting for %q, want only bob", got)
			}
		})
		if _, err := l.run(t.Context()); err == nil {
			t.Error("no error, although bob did not attach")
		}
		if got := l.c.Waiting(); len(got) > 0 {
			t.Errorf("after the run, still waiting for %q", got)
		}
	})
}
