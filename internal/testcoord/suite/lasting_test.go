package suite

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"
)

// note records what was done to a peer, and when.
func (r *fakeRunner) note(what string) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.did = append(r.did, fmt.Sprintf("%s %s", time.Since(r.start), what))
	if strings.HasSuffix(what, "readonly") {
		return errors.New("it stays as it is")
	}
	return nil
}

func (m fakeMachine) SetDisk(state string) error     { return m.runner.note(m.name + " " + state) }
func (m fakeMachine) SetClock(d time.Duration) error { return m.runner.note(m.name + " " + d.String()) }

// TestLasting checks that disks and clocks recover after their time. A later step replaces an earlier
// one, unless it fails.
func TestLasting(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, `peers alice bob
length = alice echo 3s
lab disk alice full for $length
lab sleep 1s
lab disk alice full for 5s
lab sleep 4s
lab disk alice readonly
lab sleep 2s
lab clock bob +5s for 1s
lab sleep 2s
lab clock bob -1m for 3s
lab kill bob
lab sleep 5s
lab disk bob full for 1s
`, testOptions{RunOptions: RunOptions{KeepGoing: true}}, nil)
	if err != nil || r.Failed != 1 {
		t.Errorf("error %v and %d failures, want 1 failure", err, r.Failed)
	}
	want := "0s alice full, 1s alice full, 5s alice readonly, 6s alice ok, 7s bob 5s, 8s bob 0s, 9s bob -1m0s, 14s bob full"
	if got := strings.Join(l.runner.did, ", "); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
