package interp

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

func TestRepeatedValues(t *testing.T) {
	t.Parallel()
	twice := only("list", func(r request) (any, error) {
		list, err := r.do()
		return fmt.Sprint(list, ",", list), err
	})
	for _, tt := range []struct {
		setting string
		quirk   quirk
		want    record.Result
		says    string
	}{
		{"duplicates none", nil, record.CheckPassed, "none lost"},
		{"", twice, record.CheckPassed, "values were repeated"},
		{"duplicates none", twice, record.CheckViolated, "returned it 2 times"},
	} {
		l, _, step := runStore(t, "strict\nworkload set add add read list for 2s "+tt.setting, tt.quirk)
		if step.Result != tt.want || len(step.Warnings) > 0 {
			t.Errorf("%q: got %v, want %v without warnings\n%s", tt.setting, step.Result, tt.want, &l.out)
		}
		wantOutput(t, l, tt.says)
	}
}

// redelivering lists each value twice, from 20 s after the first read on.
func redelivering() quirk {
	began := sync.OnceValue(time.Now)
	return rewrite("list", func(list any) (any, error) {
		if time.Since(began()) < 20*time.Second {
			return list, nil
		}
		return fmt.Sprint(list, ",", list), nil
	})
}

func TestLateRepeats(t *testing.T) {
	t.Parallel()
	const start = "strict\ntimeout 10s\nworkload set add add read list for 1s duplicates none "
	for name, tt := range map[string]struct {
		rest   string
		clocks crew.Clocks
		quirk  quirk
		fails  bool
		says   string
	}{
		"in a simulation":        {quirk: redelivering(), fails: true, says: "returned it 2 times"},
		"in real time":           {clocks: crew.SharedClock, quirk: redelivering(), says: "did not watch"},
		"with a recovery time":   {rest: "recovery 30s", clocks: crew.SharedClock, quirk: redelivering(), fails: true, says: "returned it 2 times"},
		"the timeout pauses":     {rest: "\nlab sleep 5s", says: "watched for 30"},
		"the timeout resumes":    {rest: "\nlab sleep 15s", fails: true, says: "not done within 10s"},
		"the read fails once":    {quirk: refusing(20*time.Second, 35*time.Second), says: "watched for 30"},
		"the read keeps failing": {quirk: refusing(20*time.Second, time.Hour), fails: true, says: "the read for late repeats"},
		"all peers are down":     {rest: "&\nexpect bob never 5s answer list = x\nlab kill all\nwait", fails: true, says: "the read for late repeats"},
	} {
		l, r := runAtStore(t, start+tt.rest, tt.quirk, func(opt *testOptions) { opt.Clocks = tt.clocks })
		if got := r.Failed > 0; got != tt.fails {
			t.Errorf("%s: got a failure: %t, want %t\n%s", name, got, tt.fails, &l.out)
		}
		wantOutput(t, l, tt.says)
	}
}

func TestKillsThatWaitForACommand(t *testing.T) {
	t.Parallel()
	slow := func(r request) (any, error) { return nil, sleep.For(r.ctx, 20*time.Second) }
	for steps, want := range map[string]bool{"alice list": true, "bob list": false, "wait\nalice list": false} {
		l, _ := runAtStore(t, "lab chaos kill at alice every 1s for 30s &\n"+steps, slow, func(opt *testOptions) { opt.Servers = true })
		if got := strings.Contains(l.out.String(), "run the command at another peer"); got != want {
			t.Errorf("%s: got the hint: %t, want %t\n%s", steps, got, want, &l.out)
		}
	}
}

func TestFaultsWithoutLoad(t *testing.T) {
	t.Parallel()
	const faults, load = "lab chaos latency for 2s", "workload set add add read list for 2s"
	for steps, want := range map[string]bool{
		faults + "\n" + load:                       true,
		load + "\n" + faults:                       true,
		faults + " &\n" + load + "\nwait":          false,
		load + " &\n" + faults + "\nwait":          false,
		faults + " &\n" + load + "\nwait\n" + load: false,
		load + "\nlab restart alice":               false,
		faults:                                     false,
	} {
		l, _ := runAtStore(t, steps, nil)
		if got := strings.Contains(l.out.String(), `the workload during "`+faults); got != want {
			t.Errorf("%s: got the hint: %t, want %t\n%s", steps, got, want, &l.out)
		}
	}
}
