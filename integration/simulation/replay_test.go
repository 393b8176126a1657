package simulation

import (
	"errors"
	"regexp"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
)

// TestReplay looks at several moments of a run, and checks that the run continues in the same way.
func TestReplay(t *testing.T) {
	t.Parallel()
	if _, err := shared(); err != nil { // builds the guest
		t.Fatal(err)
	}
	p := newPool("GOMAXPROCS=1") // an endless loop must be named even on one CPU
	defer p.Close()
	spec := specOf(1, loss+"lab sleep 20s\nexpect p1 within 1s members alive = 5\n")
	r, err := p.Replay(t.Context(), spec, record.New(record.Run{Peers: peersOf(spec)}))
	if err != nil || r.Run.OK() {
		t.Fatal(err)
	}
	ask := func(at time.Duration, line string) (string, error) {
		t.Helper()
		if err := r.At(at); err != nil {
			t.Fatal(err)
		}
		a, err := r.Ask(t.Context(), line, 10*time.Millisecond)
		for _, s := range a.Steps {
			return strings.Join(append(s.Lines(), s.Err), "\n"), err
		}
		return "", err
	}
	live := regexp.MustCompile(`p5 +(alive|suspect)`) // with so much loss, any member may be suspect
	if got, err := ask(3*time.Second, "p1 member list"); err != nil || !live.MatchString(got) {
		t.Errorf("p1 at 3 s: got error %v and %q, want p5 alive or suspect", err, got)
	}
	if got, err := ask(r.End, "p1 member list"); err != nil || !strings.Contains(got, "lost") {
		t.Errorf("p1 at the end: got error %v and %q, want a lost member", err, got)
	}
	if got, err := ask(r.End, "p5 member list"); err != nil || !strings.Contains(got, "p5 was killed by the suite") {
		t.Errorf("p5 at the end: got error %v and %q, want an error that says who killed it", err, got)
	}
	if _, err := ask(time.Second, "p1 bad hang"); !errors.Is(err, sim.ErrNeedsTime) {
		t.Errorf("a hanging command: got error %v, want ErrNeedsTime", err)
	}
	if _, err := ask(time.Second, "p1 bad print"); err != nil {
		t.Fatal(err)
	}
	if a, err := r.Ask(t.Context(), "expect p1 event log_line text~some", time.Second); err != nil || !a.Passed {
		t.Errorf("a line of the log in a copy: got error %v and %+v", err, a)
	}
	var ends []*record.Run
	for _, from := range []time.Duration{r.End, 2 * time.Second} {
		if err := errors.Join(r.At(from), r.Go(r.End)); err != nil {
			t.Fatal(err)
		}
		ends = append(ends, r.Record())
	}
	if d := sim.Diff(ends[0], ends[1]); d != "" {
		t.Errorf("the run from a copy is not the same: %s", d)
	}
	if err := r.At(time.Hour); err == nil || !strings.Contains(err.Error(), "the run ends at") {
		t.Errorf("a moment after the end: got error %v", err)
	}
	if err := r.At(time.Second); err != nil {
		t.Fatal(err)
	}
	if _, err := r.Ask(t.Context(), "p1 bad compute", time.Second); err == nil || !strings.Contains(err.Error(), "p1 is in an endless loop") {
		t.Errorf("an endless loop: got error %v", err)
	}
}
