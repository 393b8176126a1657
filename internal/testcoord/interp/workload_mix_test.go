package interp

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

// mixTest is a suite for the store. want is the kind of its failure, or else its result. says is a
// regular expression for its output.
type mixTest struct {
	steps      string
	quirk      quirk
	want, says string
}

const (
	mixHead = "workload mix recovery 20s for 3s"
	mixPuts = " / put $KEY $KEY / end"
	mixGets = " / put $KEY $KEY / expect get $KEY output = $KEY / end"

	mixInconclusive, mixUndecided = string(record.Inconclusive), string(record.Undecided)
)

func runMix(t *testing.T, steps string, q quirk) (*fakeLab, *result) {
	t.Helper()
	return runAtStore(t, strings.ReplaceAll(steps, " / ", "\n"), q, func(opt *testOptions) {
		opt.Clocks, opt.Verbose = crew.SimulatedClocks, true
		opt.Prepare = func(r *fakeRunner) { r.exitTakes = pick(strings.Contains(steps, "lab stop"), 2*time.Second, 0) }
	})
}

func runMixTests(t *testing.T, tests map[string]mixTest) {
	t.Helper()
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l, r := runMix(t, test.steps, test.quirk)
			got := "no workload"
			for _, s := range r.Steps {
				if s.Kind == record.WorkloadStep {
					got = cmp.Or(string(s.FailureKind), string(s.Result), "error")
				}
			}
			if got != test.want || !regexp.MustCompile(test.says).MatchString(l.out.String()) {
				t.Errorf("got %s, want %s with %q\n%s", got, test.want, test.says, &l.out)
			}
		})
	}
}

func withStatus(code int) quirk {
	return func(request) (any, error) { return nil, &crew.StatusError{Status: code, Text: "no"} }
}

func withBody(text string) quirk { return func(request) (any, error) { return text, nil } }

func onlyAtCarol(q quirk) quirk {
	return func(r request) (any, error) {
		if r.peer != "carol" {
			return r.do()
		}
		return q(r)
	}
}

// inFirstCase applies a quirk to the requests with the first $KEY.
func inFirstCase(q quirk) quirk {
	return func(r request) (any, error) {
		if r.args[0] != "1000000" {
			return r.do()
		}
		return q(r)
	}
}

func TestMixChecksEachCase(t *testing.T) {
	t.Parallel()
	const steps = mixHead + mixGets
	wrong := only("get", inFirstCase(withBody("7")))
	runMixTests(t, map[string]mixTest{
		"correct":           {steps, nil, held, `checked [1-9]\d* of`},
		"flaky load":        {steps, between(0, 3*time.Second, flaky), held, ""},
		"wrong at one peer": {steps, onlyAtCarol(wrong), "wrong-state", `"get 1000000" is wrong`},
		"lost":              {steps, only("get", inFirstCase(withStatus(404))), "no-answer", "keeps failing"},
		"never created":     {steps, inFirstCase(withStatus(404)), held, ""},
		"damage that heals": {steps, between(0, 15*time.Second, wrong), held, ""},
		"late damage":       {steps, between(22*time.Second, time.Hour, wrong), "wrong-state", ""},
		"one case at once":  {mixHead + " concurrency 1 / x = list / end", slowID, held, "played 1 of 1 cases, 0 with overlap"},
		"overlaps":          {steps, taking(10 * time.Millisecond), held, `[1-9]\d* with overlapping`},
	})
}

// The period of a loss selects the faults that a failure shows, and the time of its replay.
func TestMixDatesALostObject(t *testing.T) {
	t.Parallel()
	const steps = mixHead + " concurrency 1 / id = list / expect get $KEY output = 1 / end"
	const lostAt = 10 * time.Second // while the check is repeated
	began := sync.OnceValue(time.Now)
	_, r := runMix(t, steps, func(r request) (any, error) {
		switch age := time.Since(began()); {
		case r.n == 1:
			_, _ = taking(time.Second)(r)
			return busy(r)
		case r.name != "get" || r.args[0] != "1000000":
			return "1", nil
		case age < lostAt:
			return "wrong", nil
		}
		return withStatus(404)(r)
	})
	failure := r.Failures()[0]
	loss, requests := failure.Evidence.Loss, failure.Evidence.Operations
	if loss == nil || len(requests) != 3 {
		t.Fatalf("got the loss %v and the requests %v, want two attempts to create, and a check", loss, requests)
	}
	if created := requests[1].Start; loss.From != created {
		t.Errorf("the loss begins at %v, want the attempt that succeeded, at %v", loss.From, created)
	}
	if late := loss.To - requests[0].Start - lostAt; late < 0 || late > time.Second {
		t.Errorf("the loss ends at %v, want the first check after %v", loss.To, lostAt)
	}
}

func slowID(r request) (any, error) {
	_, err := taking(4 * time.Second)(r)
	return "id", err
}

func TestMixNeedsRecovery(t *testing.T) {
	t.Parallel()
	const steps, anyServes = mixHead + mixPuts, mixHead + " serving any" + mixGets
	const cut = "lab partition carol | * / " + mixHead + mixGets
	later := func(q quirk) quirk { return between(2*time.Second, time.Hour, q) }
	runMixTests(t, map[string]mixTest{
		"recovers":              {steps, between(2*time.Second, 15*time.Second, busy), held, "played"},
		"sporadic errors":       {steps, everyNth(10, busy), "no-recovery", "20 cases in a row"},
		"rejects everything":    {steps, later(withStatus(401)), "no-recovery", ""},
		"rejects one line":      {mixHead + " / add 1" + mixPuts, later(only("add", withStatus(409))), held, ""},
		"throttles one line":    {mixHead + " / add 1" + mixPuts, later(only("add", withStatus(429))), "no-recovery", ""},
		"unavailable":           {mixHead + " availability 0.99" + mixPuts, firstN(5, busy), "unavailable", ""},
		"available":             {mixHead + " availability 0.99" + mixPuts, firstN(5, withStatus(409)), held, ""},
		"a silent peer":         {mixHead + mixGets, onlyAtCarol(busy), "no-answer", ""},
		"a silent follower":     {anyServes, onlyAtCarol(busy), held, ""},
		"a rejecting follower":  {anyServes, onlyAtCarol(withStatus(421)), held, ""},
		"a follower lacks data": {anyServes, onlyAtCarol(withStatus(404)), "no-answer", ""},
		"no leader":             {anyServes, later(busy), "no-recovery", ""},
		"an excused peer":       {cut, onlyAtCarol(busy), held, `carol \(excused by`},
		"an excused error":      {cut, onlyAtCarol(only("get", withBody("7"))), mixUndecided, "before the workload ends"},
		"a mild fault":          {"lab latency 1ms carol <-> * / " + steps, onlyAtCarol(busy), "no-recovery", ""},
		"all are down":          {mixHead + " &" + mixGets + " / lab sleep 2s / lab kill all / wait", nil, mixUndecided, "no peer is running"},
	})
}

func TestMixServerErrors(t *testing.T) {
	t.Parallel()
	const steps, fault = mixHead + mixPuts, "lab freeze carol for 100ms"
	const background = mixHead + " &" + mixPuts
	textOnly := func(request) (any, error) { return nil, errors.New("500 Internal Server Error") }
	runMixTests(t, map[string]mixTest{
		"without faults": {steps, firstN(1, withStatus(500)), "server-error", "status 500 before any fault"},
		"in a check":     {mixHead + mixGets, only("get", firstN(1, withStatus(500))), "server-error", ""},
		"before a fault": {background + " / lab sleep 2s / " + fault + " / wait", firstN(1, withStatus(500)), "server-error", ""},
		"after a fault":  {fault + " / " + steps, firstN(1, withStatus(500)), held, ""},
		"during a stop":  {background + " / lab sleep 1ms / lab stop carol / wait", firstN(1, withStatus(500)), held, ""},
		"status 503":     {steps, firstN(1, withStatus(503)), held, ""},
		"only a text":    {steps, firstN(1, textOnly), held, ""},
	})
}

// A search tolerates an inconclusive seed, but no undecided one.
func TestMixThatTestsNothing(t *testing.T) {
	t.Parallel()
	expects := func(check string) string { return mixHead + " / id = list / expect get $id " + check + " / end" }
	object := withBody(`{"n":1,"items":[]}`)
	runMixTests(t, map[string]mixTest{
		"a rejected action":         {mixHead + " / add 1" + mixPuts, only("add", withStatus(404)), mixInconclusive, `"add 1" never succeeded`},
		"no success in the load":    {mixHead + mixPuts, between(0, 15*time.Second, busy), mixInconclusive, "during the load"},
		"a rejected assignment":     {expects(""), withStatus(401), mixUndecided, `"id = list" never succeeded`},
		"a rejected check":          {mixHead + mixGets, only("get", withStatus(404)), mixUndecided, "never succeeded"},
		"no field to assign":        {mixHead + " / id = list json id / end", object, mixUndecided, "never succeeded"},
		"no field to compare":       {expects("json m != 2"), object, mixUndecided, "no answer had the field m"},
		"no field in jq":            {expects("jq '.answer.m <= 1'"), object, mixInconclusive, "the field .answer.m"},
		"no field in a function":    {expects("jq 'all(.answer.items[]; .m <= 1)'"), object, mixInconclusive, "the field m"},
		"a field named as variable": {expects("jq 'all(.answer; .id <= 1)'"), object, mixInconclusive, "the field id"},
		"a field named as command":  {expects("jq 'all(.answer; .list <= 1)'"), object, mixInconclusive, "the field list"},
		"no result":                 {expects("jq '.answer.items[] > 0'"), object, mixInconclusive, "never returned a result"},
	})
}

func TestMixVariables(t *testing.T) {
	t.Parallel()
	orders := func(r request) (any, error) {
		if r.name == "list" {
			return `{"number":9007199254740993,"text":"12","flag":"--a b"}`, nil
		}
		return fmt.Sprintf(`{"got":%q}`, r.args[0]), nil
	}
	expects := func(field, check string) string {
		return mixHead + " / id = list json " + field + " / expect get $id " + check + " / end"
	}
	counts := func(first quirk, sum string) mixTest {
		steps := mixHead + " / id = cas $KEY 1 2 / expect cas 0 1 2 jq '$KEY != 1000000 or [.ok.cas, .unknown.cas] == " + sum + "' / end"
		return mixTest{steps, inFirstCase(firstN(2, first)), held, ""}
	}
	const unset = "[kubernetes] x = 1 / workload mix for 1ms / put $KEY $x / end"
	runMixTests(t, map[string]mixTest{
		"a number":         {expects("number", `jq '$id == 9007199254740993 and .answer.got == "\($id)"'`), orders, held, ""},
		"a string":         {expects("text", "jq '.answer.got == $id'"), orders, held, ""},
		"another type":     {expects("number", "jq '.answer.got == $id'"), orders, "wrong-state", `\.answer\.got is "9007199254740993"`},
		"an ID like flags": {expects("flag", "json got = $id"), orders, held, ""},
		"of the suite":     {"x = 12 / " + expects("text", "json got = $x"), orders, held, ""},
		"never set":        {unset, nil, "error", `\$x`},
		"null is no value": {mixHead + " / put $KEY 1 / expect get $KEY / end", only("get", inFirstCase(withBody("null"))), "wrong-state", "empty or null"},
		"unknown outcomes": counts(busy, "[1, 2]"),
		"no effect":        counts(withStatus(429), "[1, 0]"),
	})
}

func TestMixShowsOneCase(t *testing.T) {
	t.Parallel()
	steps := mixHead + " &" + mixGets + " / lab sleep 2s / lab freeze bob for 100ms / wait"
	l, r := runMix(t, steps, only("get", inFirstCase(withStatus(404))))
	story := regexp.MustCompile(`(?s)case    1000000, at the line: expect get.*put 1000000.*fault: [^\n]*freeze bob.*get 1000000`)
	if !story.MatchString(l.out.String()) {
		t.Fatalf("want the requests of the case around the fault\n%s", &l.out)
	}
	e := r.Failures()[0].Evidence
	if len(e.Operations) < 2 || e.Loss == nil {
		t.Errorf("got the evidence %+v, want a write, a read and the time of the loss", e)
	}
	for _, o := range e.Operations {
		if !strings.Contains(o.Line, "1000000") {
			t.Errorf("the evidence has %q of another case", o.Line)
		}
	}
}

func TestMixIsCancelledInEachPhase(t *testing.T) {
	t.Parallel()
	for _, after := range []string{"1s", "7s", "15s", "30s"} {
		steps := "parallel / " + mixHead + mixGets + " / branch / lab sleep " + after + " / ! alice list / end / end"
		l, r := runMix(t, steps, taking(200*time.Millisecond))
		for _, s := range r.Steps {
			if s.Kind == record.WorkloadStep && (s.Result != "" || s.Status == record.Passed) {
				t.Errorf("after %s: want no verdict\n%s", after, &l.out)
			}
		}
	}
}
