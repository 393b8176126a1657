package interp

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/record"
)

const (
	register = "workload register read get write put cas cas for 4s"
	set      = "workload set add add read list for 4s"
)

// unless replaces one result by an error.
func unless(result any, err error) func(any) (any, error) {
	return func(v any) (any, error) {
		if v == result {
			return nil, err
		}
		return v, nil
	}
}

// lagging hides values of the set from carol until some time after they were added.
func lagging(lag time.Duration) quirk {
	var added sync.Map
	return func(r request) (any, error) {
		result, _ := r.do()
		if r.name == "add" {
			added.Store(r.args[0], time.Now())
		} else if r.peer == "carol" {
			result = strings.Join(slices.DeleteFunc(strings.Split(result.(string), ","), func(value string) bool {
				at, ok := added.Load(value)
				return ok && time.Since(at.(time.Time)) < lag
			}), "\n")
		}
		return result, nil
	}
}

func TestWorkloadsPassRightPrograms(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		steps string
		quirk quirk
		want  string
	}{
		"register":       {register, nil, "3 keys, all linearizable"},
		"set":            {set, nil, "values, none lost"},
		"flaky register": {register + " rate 200 key-count 1", flaky, "more did not succeed, 0 during faults"},
		"flaky set":      {set, flaky, "none lost"},
		"without a key":  {`workload register read "get x" write "put x" for 2s`, nil, "1 key, all"},
		"placeholders":   {"x = alice echo a\n" + `workload register read "get $x$KEY" write "put $x$KEY $VALUE" for 2s`, nil, "3 keys"},
		"missing key":    {register, rewrite("get", unless("", errors.New("no such key"))), "linearizable"},
		"JSON": {register, only("get", func(r request) (any, error) {
			v, _ := r.do()
			return app.Record{{Name: "revision", Value: 1000000 + r.n}, {Name: "value", Value: v}}, nil
		}), "linearizable"},
		"cas says no by an error": {register, rewrite("cas", func(v any) (any, error) {
			_, err := unless(false, errors.New("another value"))(v)
			return nil, err
		}), "linearizable"},
		"errors as results": {register + " &\n" + set, func(r request) (any, error) {
			if r.peer == "alice" {
				return r.do()
			}
			return []any{"LOADING the data", app.Record{{Name: "error", Value: "not the leader"}}}[r.n%2], nil
		}, " during faults"},
		"a write says false": {register, only("put", func(r request) (any, error) {
			if r.peer == "alice" {
				return r.do()
			}
			return false, nil
		}), "linearizable"},
		"an outage before any cas": {"lab kill carol\n" + register, func(r request) (any, error) {
			if r.n > 20 || r.name == "cas" {
				return nil, errBusy
			}
			return r.do()
		}, "linearizable"},
		"cas says no by silence": {register, rewrite("cas", unless(false, nil)), "linearizable"},
		"old values": {
			"all put k1 1000003\nalice put k2 blue\nalice add 7\nrepeat 2\n" + register + "\n" + set + "\nend", nil, "none lost",
		},
		"late writes of an earlier workload": {"repeat 6\nworkload register read get write put rate 200 for 500ms\nend", flaky, "linearizable"},
		"a write beside it":                  {register + " &\nlab sleep 1s\nrepeat 20\nalice put k1 blue\nlab sleep 50ms\nend", nil, "linearizable"},
		"a register beside a set":            {register + " &\n" + set, nil, " during faults"},
		"slow to converge":                   {set, lagging(20 * time.Second), "none lost"},
		"faults that end later": {
			set + " recovery 1s &\nlab sleep 1s\nlab kill carol\nlab sleep 40s\nlab restart carol", lagging(35 * time.Second), "none lost",
		},
		"chaos that ends later": {"lab chaos kill,freeze at bob for 45s &\n" + set + " recovery 1s", lagging(35 * time.Second), "none lost"},
		"a block of faults": {
			"faults for 45s &\nlab kill bob at 44s for 1s\nend\n" + set + " recovery 1s", lagging(35 * time.Second), "none lost",
		},
		"chaos between steps": {
			"lab chaos kill,freeze between steps\nall init\n" + register + "\n" + set, lagging(10 * time.Second), "none lost",
		},
		"a fault that ends by itself": {"lab clock bob +1s for 50s\n" + set + " recovery 1s", lagging(40 * time.Second), "none lost"},
		"a peer that stays down":      {"lab kill carol\n" + set, nil, "not checked"},
		"some peers":                  {set + " at alice bob rate 10", lagging(time.Hour), "none lost"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l, r, step := runStore(t, c.steps, c.quirk)
			if !r.OK() || !strings.Contains(strings.Join(step.Details, "\n"), c.want) {
				t.Errorf("got %q, want a passed run with %q\n%s", step.Details, c.want, &l.out)
			}
		})
	}
}

func TestWorkloadsFailWrongPrograms(t *testing.T) {
	t.Parallel()
	var cache sync.Map
	lie := func(r request) (any, error) {
		if result, _ := r.do(); r.n < 50 {
			return result, nil
		}
		return nil, app.NoEffect(errBusy)
	}
	forgets := func(text string) quirk {
		return only("get", func(r request) (any, error) {
			if r.n > 100 {
				return nil, errors.New(text)
			}
			return r.do()
		})
	}
	fails := func(request) (any, error) { return nil, errBusy }
	for name, c := range map[string]struct {
		steps string
		quirk quirk
		want  string
		empty bool
	}{
		"old reads": {"lab clock bob +1s\n" + register, only("get", func(r request) (any, error) {
			v, _ := r.do()
			if r.peer == "bob" && v != "" {
				v, _ = cache.LoadOrStore(r.args[0], v)
			}
			return v, nil
		}), "which no linearization of 3 operations explains", false},
		"forgets keys":        {register, forgets("key not found"), "no value (key not found)", false},
		"has its own error":   {register + " missing gone", forgets("it is gone"), "no value (it is gone)", false},
		"stores nothing":      {register, only("put", func(request) (any, error) { return "OK", nil }), "not linearizable", false},
		"cas always says yes": {register, rewrite("cas", func(any) (any, error) { return 1, nil }), "not linearizable", false},
		"cas always says no":  {register, only("cas", func(request) (any, error) { return false, nil }), "although the value was", false},
		"a write lies":        {register, only("put", lie), "reported no change, but took effect", false},
		"an add lies":         {set, only("add", lie), "reported no change, but took effect", false},
		"one peer lacks values": {
			"lab freeze bob\nlab thaw bob\n" + set, lagging(time.Hour), "alice bob had the value; carol did not", false,
		},
		"a fault stays":  {"lab freeze bob\n" + set, lagging(time.Hour), `"freeze bob" may be blocking them`, true},
		"no read":        {register, only("get", fails), "no read succeeded", false},
		"no write":       {register, only("put", fails), `put k`, false},
		"no cas":         {register, only("cas", fails), "no cas succeeded", true},
		"no add":         {set, only("add", fails), "no add succeeded", false},
		"no list":        {set, only("list", fails), "no read succeeded", false},
		"two on one key": {"repeat 2\n" + set + " &\nend", nil, "two workloads cannot use one key", false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l, r, _ := runStore(t, c.steps, c.quirk)
			failed := slices.IndexFunc(r.Steps, func(s record.Step) bool { return s.Status == record.Failed })
			if failed < 0 || r.Steps[failed].OnlyInconclusive != c.empty || !strings.Contains(l.out.String(), c.want) {
				t.Errorf("want a failure with %q, and Empty = %t\n%s", c.want, c.empty, &l.out)
			}
		})
	}
}

// TestWorkloadCountsFaults checks that operations count during a fault of each kind, and only then.
func TestWorkloadCountsFaults(t *testing.T) {
	t.Parallel()
	for fault, repair := range map[string]string{"kill bob": "restart bob", "freeze bob": "thaw bob", "clock bob -1s": "clock bob +0s"} {
		steps := fmt.Sprintf("%s at alice &\nlab sleep 1s\nlab %s\nlab sleep 1s\nlab %s", register, fault, repair)
		_, _, step := runStore(t, steps, nil)
		var all, faulty int
		_, err := fmt.Sscanf(step.Details[len(step.Details)-1], "checked %d operations, %d during faults", &all, &faulty)
		if err != nil || faulty < all/8 || faulty > all/2 {
			t.Errorf("%s: got %q, want about a quarter during faults", fault, step.Details)
		}
	}
}

// TestWorkloadRequestsRepeat checks that other lines and faults do not change the requests of a seed.
func TestWorkloadRequestsRepeat(t *testing.T) {
	t.Parallel()
	requests := func(before string) (lines []string) {
		_, r, _ := runStore(t, before+"workload register read get write put concurrency 20n key-count 3 for 2s", nil)
		for _, o := range r.Operations {
			if o.Peer == "alice" {
				lines = append(lines, o.Line)
			}
		}
		return slices.Sorted(slices.Values(lines))
	}
	if diff := cmp.Diff(requests(""), requests("lab sleep 1s\nlab kill bob\n")); diff != "" {
		t.Error(diff)
	}
}

// TestWorkloadAtAService checks commands that only the peers know.
func TestWorkloadAtAService(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, "program x $COORDINATOR\npeers alice\nworkload register read noop write stor for 1m\n", testOptions{}, nil)
	if err != nil || r.Steps[0].Duration > time.Second {
		t.Errorf("error %v after %s, want a failed step in the first second", err, r.Steps[0].Duration)
	}
	wantOutput(t, l, `alice cannot run "stor 1000`)
}

func TestWrongWorkloads(t *testing.T) {
	t.Parallel()
	for steps, want := range map[string]string{
		"workload registr":                                                   `"registr" is not a workload: use one of register, set`,
		"workload register read get":                                         `needs a command; add write "COMMAND"`,
		"workload register read get write putt":                              `unknown command "putt"; did you mean "put"`,
		"workload register read get write get":                               "but the command's usage is get KEY",
		"workload register read get write put cas put":                       "but the command's usage is put KEY VALUE",
		"workload register read get write put read get":                      "already has a command for read",
		"workload register read member list write put":                       "must be quoted",
		`workload register read "" write put`:                                "the command for read is empty",
		`workload register read "get $KEY" write put`:                        "is missing $VALUE",
		`workload register read "get x" write "put $KEY $VALUE"`:             "$KEY must appear in all commands of a workload, or in none",
		set + " key-count 2":                                                 `the workload set has no setting "key-count"`,
		set + " rate 1000000":                                                "means 4000000 requests; the maximum is 500000",
		set + " rate 1e10":                                                   "the value must be at most 1000000",
		set + " time-limit 9":                                                "",
		set + " availability 0.9 availability any":                           `already set by "availability 0.9"`,
		set + " for 4s":                                                      "",
		set + " at alice rate 5 at bob":                                      `duplicate "at"`,
		set + " within 0":                                                    `"within" and "for" must be positive`,
		set + " quickly":                                                     `has no setting "quickly"`,
		"x = alice echo 1\n" + set + " rate $x":                              "",
		"x = alice echo 1\n" + set + " rate $x recovery soon":                "is not a duration",
		set + " at dave":                                                     "dave",
		set + " at":                                                          "missing peer name",
		set + " &\n" + set:                                                   "the one in line 7 also runs",
		register + " &\n" + register:                                         `also runs "get k1"`,
		register + " &\n" + `workload register read "get k2" write "put k2"`: `also runs "get k2"`,
		"parallel\n" + set + "\nbranch\nalice noop\n" + set + "\nend\nend":   "two workloads cannot use one key",
		register + " &\nwait\n" + register:                                   "",
		"parallel\nbranch\n" + set + "\n" + set + "\nend\nend\n" + set:       "",
		"[sim] " + set + " &\n[!sim] " + set:                                 "",
	} {
		_, err := parse("x.lab", storeHeader+steps)
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s:\ngot %v, want %s", steps, err, command.Quote(want))
		}
	}
}
