package interp

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/record"
)

// failingFrom rejects the requests that match, from the hundredth on.
func failingFrom(match func(r request) bool) quirk {
	return func(r request) (any, error) {
		if r.n >= 100 && match(r) {
			return nil, errBusy
		}
		return r.do()
	}
}

func TestWorkloadsDemandRecovery(t *testing.T) {
	t.Parallel()
	const restart = " rate 50 &\nlab sleep 1s\nlab kill bob\nlab restart bob"
	all := failingFrom(func(request) bool { return true })
	carol := failingFrom(func(r request) bool { return r.peer == "carol" })
	gone := only("list", func(r request) (any, error) {
		if r.n < 30 {
			return nil, errBusy
		}
		return nil, errors.New("the set is gone")
	})
	for name, c := range map[string]struct {
		steps  string
		quirk  quirk
		result record.Result
		want   string
	}{
		"set":                   {set + restart, all, record.CheckViolated, "invalid: no peer has recovered"},
		"register":              {register + restart, all, record.CheckViolated, "invalid: no peer has recovered"},
		"the error that stays":  {set + restart, gone, record.CheckViolated, "list: the set is gone"},
		"reads fail, too":       {set + restart, all, record.CheckViolated, "list: " + errBusy.Error()},
		"without faults":        {set + " rate 50", all, record.CheckViolated, "no peer has recovered"},
		"with a mild fault":     {"lab latency 5ms\n" + register, all, record.CheckViolated, "no peer has recovered"},
		"one key":               {register, failingFrom(func(r request) bool { return r.args[0] == "k2" }), record.CheckViolated, "get k2"},
		"set, a peer is out":    {"lab kill bob\n" + set + " rate 80", all, record.Inconclusive, `"kill bob" is still active`},
		"register, the same":    {"lab freeze bob\n" + register, all, record.CheckPassed, `"freeze bob" is still active`},
		"set, one peer":         {set + restart, carol, record.CheckViolated, "1 of 3 peers no longer answer"},
		"no more writes":        {set + restart, failingFrom(func(r request) bool { return r.name == "add" }), record.CheckViolated, "no peer has recovered"},
		"register, one peer":    {register + restart, carol, record.CheckViolated, "1 of 3 peers no longer answer"},
		"read-only, some asked": {register + " rate 50 at alice bob", failingFrom(func(r request) bool { return r.name != "get" }), record.CheckViolated, "no peer has recovered"},
		"late":                  {register + restart, failingFrom(func(r request) bool { return r.n < 260 }), record.CheckPassed, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l, _, step := runStore(t, c.steps, c.quirk)
			if step.Result != c.result || !strings.Contains(step.Err+strings.Join(step.Details, "\n"), c.want) {
				t.Errorf("got %s and %q, want %s with %q\n%s", step.Result, step.Details, c.result, c.want, &l.out)
			}
		})
	}
}

func TestSetEndsWithARead(t *testing.T) {
	t.Parallel()
	l, r, _ := runStore(t, set, nil)
	if last := r.Operations[len(r.Operations)-1]; !r.OK() || last.Type != "read" {
		t.Errorf("got %q last, want a read and a pass\n%s", last.Line, &l.out)
	}
}

func TestFinalWriteOfASet(t *testing.T) {
	t.Parallel()
	_, healthy, _ := runStore(t, set, nil)
	var last string
	for _, o := range healthy.Operations {
		if value, ok := strings.CutPrefix(o.Line, "add "); ok {
			last = value
		}
	}
	for name, c := range map[string]struct {
		read func(n int, all string) (any, error) // carol's nth read after the final write
		want record.Result
	}{
		"is late":           {func(_ int, all string) (any, error) { return strings.Replace(all, last, "", 1), nil }, record.CheckPassed},
		"erases the others": {func(int, string) (any, error) { return last, nil }, record.CheckViolated},
		"hides them briefly": {func(n int, all string) (any, error) {
			if n == 1 {
				return last, nil
			}
			return all, nil
		}, record.CheckPassed},
		"erases them, and then reads fail": {func(n int, _ string) (any, error) {
			if n == 1 {
				return last, nil
			}
			return nil, errBusy
		}, record.CheckViolated},
	} {
		var reads atomic.Int32
		l, _, step := runStore(t, set, only("list", func(r request) (any, error) {
			result, err := r.do()
			switch all := fmt.Sprint(result); {
			case !strings.Contains(all, last) || r.peer == "alice":
				return result, err
			case r.peer == "bob": // his silence says nothing about carol's values
				return nil, errBusy
			default:
				return c.read(int(reads.Add(1)), all)
			}
		}))
		if step.Result != c.want {
			t.Errorf("it %s: got %s, want %s\n%s", name, step.Result, c.want, &l.out)
		}
	}
}

// A leader that was frozen may answer before it learns of the new leader.
func TestRequestsWaitForAFrozenPeer(t *testing.T) {
	t.Parallel()
	l, r, step := runStore(t, "workload register read get write put rate 10 for 9s &\nlab sleep 1s\nlab freeze bob\nlab sleep 7s\nlab thaw bob", nil)
	var thaw record.Step
	for _, s := range r.Steps {
		if s.Text == "lab thaw bob" {
			thaw = s
		}
	}
	var waiting []string
	for _, o := range r.Operations {
		if o.Peer == "bob" && o.Passed() && o.Start >= thaw.Start && o.Start < thaw.Start+time.Millisecond {
			waiting = append(waiting, o.Type)
		}
	}
	if len(waiting) != 2 || !slices.Contains(waiting, "read") || thaw.Duration < time.Millisecond || step.Result != record.CheckPassed {
		t.Errorf("got %q before a thaw of %s, and %s; want a read, a write, and a pass\n%s", waiting, thaw.Duration, step.Result, &l.out)
	}
}

// The requests that wait for a frozen peer have failed if it never goes on.
func TestRequestsForAPeerThatStaysFrozen(t *testing.T) {
	t.Parallel()
	const steps = "workload register read get write put rate 10 key-count 3 availability total for 3s &\nlab sleep 2700ms\nlab freeze bob"
	l, _, step := runStore(t, steps, nil)
	if step.Result != record.CheckViolated || !strings.Contains(step.Err, "availability") {
		t.Errorf("got %s: %s; want too little availability\n%s", step.Result, step.Err, &l.out)
	}
	if want := "3 more did not succeed, 3 during faults"; !strings.Contains(l.out.String(), want) {
		t.Errorf("want %q in:\n%s", want, &l.out)
	}
}

// The second freeze would break the limit if the waiting requests made the first one longer.
func TestWaitingRequestsDoNotProlongAFreeze(t *testing.T) {
	t.Parallel()
	l, r, _ := runStore(t, `workload register read get write put rate 10 for 5s &
faults at most 1 down for 4s
  lab freeze alice at 1s for 2s
  lab freeze bob at 3001ms for 5ms
end`, nil)
	if !r.OK() {
		t.Fatalf("got a failure:\n%s", &l.out)
	}
	freezes := r.Until(r.Duration).Episodes()
	if len(freezes) != 2 || freezes[0].To-freezes[0].From != 2*time.Second || freezes[1].To-freezes[1].From != 5*time.Millisecond {
		t.Fatalf("got %+v, want freezes of 2s and 5ms", freezes)
	}
	waiting := slices.DeleteFunc(slices.Clone(r.Operations), func(o record.Operation) bool {
		return o.Peer != "alice" || !o.Passed() || o.Start < freezes[0].From || o.Start >= freezes[0].To
	})
	if len(waiting) < 2 {
		t.Errorf("got %v before the thaw of alice, want a read and a write", waiting)
	}
}

func TestWorkloadsSayIfTheyRestOnLittle(t *testing.T) {
	t.Parallel()
	rarely := only("get", func(r request) (any, error) {
		if r.n%15 > 0 {
			return nil, errBusy
		}
		return r.do()
	})
	slow := func(r request) (any, error) {
		result, err := r.do()
		return result, errors.Join(err, sleep.For(r.ctx, 4*time.Second))
	}
	for steps, c := range map[string]struct {
		quirk quirk
		want  string
	}{
		register:                  {rarely, `"read" requests were answered, so the evidence is weak`},
		set + " rate 1":           {nil, "requests were answered, so the evidence is weak"},
		register + " key-count 1": {slow, "read/write pairs overlap, so the evidence is weak"},
	} {
		_, _, step := runStore(t, steps, c.quirk)
		if step.Result != record.CheckPassed || !strings.Contains(strings.Join(step.Details, "\n"), c.want) {
			t.Errorf("%s: got %s %q, want %q", steps, step.Err, step.Details, c.want)
		}
	}
	if _, _, step := runStore(t, register, nil); !strings.HasPrefix(step.Details[0], "3 keys, all linearizable") || step.Warnings != nil {
		t.Errorf("got %q for a store that answers at once", step.Details)
	}
}

// TestRecordHasTheOutcomesOfTheVerdict uses commands whose results do not show their outcomes.
func TestRecordHasTheOutcomesOfTheVerdict(t *testing.T) {
	t.Parallel()
	_, r, step := runStore(t, register+" key-count 8", func(r request) (any, error) {
		if r.name == "put" && r.n%2 == 0 {
			return "ERR busy", nil
		}
		result, _ := r.do()
		if r.name == "cas" {
			return unless(true, nil)(result)
		}
		return unless("", fmt.Errorf("key not found (request %d)", r.n))(result)
	})
	if !r.OK() {
		t.Errorf("got the failures %v", r.Failures())
	}
	for _, what := range []string{"read", "write", "cas"} {
		n := map[record.Outcome]int{}
		for _, o := range r.Operations {
			if o.Type == what {
				n[o.Outcome]++
			}
		}
		want := fmt.Sprintf("%s: %d ok, 0 failed, %d unknown", what, n[record.OutcomeOK], n[record.OutcomeUnknown])
		if !slices.Contains(step.Details, want) {
			t.Errorf("the verdict says %q, and the record %q", step.Details, want)
		}
	}
}

func TestSecondWorkloadUsesTheKeysThatTheSuiteHasCreated(t *testing.T) {
	t.Parallel()
	onlyTwo := func(r request) (any, error) {
		if r.args[0] != "k1" && r.args[0] != "k2" {
			return "", nil
		}
		return r.do()
	}
	if l, r, _ := runStore(t, "repeat 2\n"+register+" key-count 2\nend", onlyTwo); !r.OK() {
		t.Errorf("got a failure:\n%s", &l.out)
	}
}

func TestCommandThatHangsNamesItsTimeLimit(t *testing.T) {
	t.Parallel()
	_, r, _ := runStore(t, set+" within 1s", only("add", func(r request) (any, error) {
		<-r.ctx.Done()
		return nil, r.ctx.Err()
	}))
	i := slices.IndexFunc(r.Operations, func(o record.Operation) bool { return o.Type == "add" })
	if got, want := r.Operations[i].Err, "not done within 1s"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestCutReadIsNoLoss(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("x", 1<<20)
	for want, answer := range map[string]any{"was truncated at about 1 MiB": command.CutText(long), "values were lost": long} {
		quirk := rewrite("list", func(any) (any, error) { return answer, nil })
		_, _, step := runStore(t, "workload set add add read list rate 5 recovery 1s for 1s", quirk)
		if !strings.Contains(step.Err, want) || (step.Result == record.CheckViolated) != (answer == long) {
			t.Errorf("got %s: %s, want %q", step.Result, step.Err, want)
		}
	}
}

func TestLongReadsOfASetBecomeDifferences(t *testing.T) {
	t.Parallel()
	_, r, _ := runStore(t, set+" rate 200", nil)
	size := 0
	for _, o := range r.Operations {
		size += len(o.Answer())
	}
	if size > 100*len(r.Operations) || !r.OK() {
		t.Errorf("got %d bytes in the answers of %d operations, and the failures %v", size, len(r.Operations), r.Failures())
	}
}

func TestWorkloadsEndWithAWrite(t *testing.T) {
	t.Parallel()
	for load, write := range map[string]string{"register read get write put": "put", "set add add read list": "add"} {
		readOnly := only(write, refusing(2500*time.Millisecond, time.Hour))
		if l, _, step := runStore(t, "workload "+load+" rate 10 for 3s", readOnly); step.FailureKind != "no-recovery" {
			t.Errorf("%s: got %s\n%s", load, step.Result, &l.out)
		}
	}
}

func TestOnlyTheLeaderNeedsToAnswer(t *testing.T) {
	t.Parallel()
	rotating := func(r request) (any, error) {
		if r.peer != trio[time.Now().Unix()%3] {
			return nil, errBusy
		}
		return r.do()
	}
	for _, load := range []string{register, set} {
		if l, _, step := runStore(t, load+" serving any", rotating); step.Result != record.CheckPassed || len(step.Warnings) > 0 {
			t.Errorf("%s: got %s, want a pass without a warning\n%s", load, step.Result, &l.out)
		}
	}
}

func TestRegisterNeedsResultsThatAreShown(t *testing.T) {
	t.Parallel()
	hides := rewrite("get", func(any) (any, error) { return `{"(not shown)":"T"}`, nil })
	if l, r := runAtStore(t, "invariant linearizable read get write put\nall get k", hides); r.OK() {
		t.Errorf("it passes:\n%s", &l.out)
	}
}
