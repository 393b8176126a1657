package browser

import (
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// TestBrowserShowsHealthyRun checks that the page of a healthy run does not report problems. Carol
// has left but her process is still running, and dave was killed before he learned that erin was
// lost.
func TestBrowserShowsHealthyRun(t *testing.T) {
	g := newGenerator(1, "leaving", 4)
	all := g.Run.Peers
	for i, name := range all {
		g.Joined(time.Duration(100+i*10)*ms, name, all[:i])
		g.Run.Lives = append(g.Run.Lives, record.Life{Peer: name, To: 9 * time.Second})
	}
	g.Run.Lives[3].To, g.Run.Lives[3].End = 2*time.Second, "kill"
	for i, observer := range all[:3] {
		g.Emit(time.Duration(3000+i)*ms, observer, &eventv1.Event{What: &eventv1.Event_Lost{Lost: member("dave")}})
	}
	g.Emit(1900*ms, "alice", &eventv1.Event{What: &eventv1.Event_Lost{Lost: member("erin")}}) // dave does not learn this
	for i, observer := range all[:3] {
		if i > 0 {
			g.Emit(time.Duration(2000+i)*ms, observer, &eventv1.Event{What: &eventv1.Event_Lost{Lost: member("erin")}})
		}
	}
	for i, observer := range all[:2] {
		g.Emit(time.Duration(5000+i)*ms, observer, &eventv1.Event{What: &eventv1.Event_Left{Left: member("carol")}})
	}
	s := g.Step(9, "", "expect  alice,bob members left = 1", 5*time.Second, 2*ms)
	s.Details = []string{"only this"}
	b := openTab(t, 1000, 800)
	url := pageOf(t, g.Finish(9*time.Second))
	b.open(url)
	if says := eval[string](b, `document.querySelector("#belief-says").textContent`); !strings.Contains(says, "2 of 4 peers are in the group. All views agree.") {
		t.Errorf("the text about beliefs is %q, want 2 of 4 peers in the group, and equal views", says)
	}
	if news := eval[string](b, `document.querySelector("#spread-what").selectedOptions[0].text`); !strings.Contains(news, "dave lost") || !strings.Contains(news, "(3 of 3)") {
		t.Errorf("the curve shows %q, want the loss of dave, which 3 of 3 peers know", news)
	}
	if s := eval[string](b, `document.querySelector("tr.step summary").textContent`); s != "1 line" {
		t.Errorf("the summary of the step's details is %q, want 1 line", s)
	}
	b.quiet(url)
}
