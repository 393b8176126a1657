package interp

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

// TestFaultsEnd checks that disks and clocks recover after their time. A later step covers an earlier
// one, unless it fails.
func TestFaultsEnd(t *testing.T) {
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

// TestFaultsFormAStack checks that the fault below applies again, so that chaos repairs only its own faults.
func TestFaultsFormAStack(t *testing.T) {
	t.Parallel()
	const during = " / faults for 5s / lab %s at 1s for 1s / end"
	for src, want := range map[string]string{
		"lab clock a +5s / lab clock a -1s for 1s / lab sleep 5s":                                     "0s a 5s, 0s a -1s, 1s a 5s",
		"lab disk a full for 3s / lab disk a ok / lab sleep 5s":                                       "0s a full, 0s a ok",
		"lab disk a full" + fmt.Sprintf(during, "disk a full"):                                        "0s a full, 1s a full, 2s a full",
		"lab clock a +5s" + fmt.Sprintf(during, "clock a +1m"):                                        "0s a 5s, 1s a 1m0s, 2s a 5s",
		"lab disk a full for 4s" + fmt.Sprintf(during, "kill a"):                                      "0s a full, 4s a ok",
		"lab clock a +5s" + fmt.Sprintf(during, "kill a"):                                             "0s a 5s, 2s a 5s",
		"lab clock a +5s / lab restart a" + fmt.Sprintf(during, "kill a"):                             "0s a 5s",
		"lab disk a full / lab restart a as new" + fmt.Sprintf(during, "disk a full"):                 "0s a full, 1s a full, 2s a ok",
		"faults for 9s / lab disk a full at 0s for 8s / lab kill a at 1s for 1s / end":                "0s a full, 1s a ok",
		"faults for 9s & / lab disk a full at 0s for 2s / end / lab sleep 1s / lab disk a full":       "0s a full, 1s a full",
		"lab bootstrap stop" + fmt.Sprintf(during, "bootstrap stop"):                                  "stop",
		"lab sleep 1s" + fmt.Sprintf(during, "bootstrap stop"):                                        "stop, start",
		"faults for 9s & / lab bootstrap stop at 0s for 2s / end / lab sleep 1s / lab bootstrap stop": "stop",
	} {
		service := &control{}
		lines := "peers a\n" + strings.ReplaceAll(src, " / ", "\n")
		l, r, err := runSuite(t, lines, testOptions{RunOptions: RunOptions{Control: service}}, nil)
		if got := strings.Join(append(l.runner.did, service.did...), ", "); err != nil || !r.OK() || got != want {
			t.Errorf("%s: got %q and error %v, want %q\n%s", src, got, err, want, l.out.String())
		}
	}
}
