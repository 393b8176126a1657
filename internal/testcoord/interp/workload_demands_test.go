package interp

import (
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

func busy(request) (any, error) { return nil, errBusy }

// between applies a quirk during a stretch of time, which counts from the first request.
func between(from, to time.Duration, q quirk) quirk {
	began := sync.OnceValue(time.Now)
	return func(r request) (any, error) {
		if age := time.Since(began()); age < from || age >= to {
			return r.do()
		}
		return q(r)
	}
}

// firstN applies a quirk to the first n requests.
func firstN(n int64, q quirk) quirk {
	var seen atomic.Int64
	return func(r request) (any, error) {
		if seen.Add(1) > n {
			return r.do()
		}
		return q(r)
	}
}

func taking(d time.Duration) quirk {
	return func(r request) (any, error) {
		if err := sleep.For(r.ctx, d); err != nil {
			return nil, err
		}
		return r.do()
	}
}

type cutConnection struct{}

func (cutConnection) CutBy() string { return "hangup 9%" }

func cutOff(request) (any, error) { return nil, crew.CutError(cutConnection{}) }

// limited rejects a request that follows the previous one within a second.
func limited() quirk {
	var previous atomic.Int64
	return func(r request) (any, error) {
		if now := time.Now().UnixNano(); now-previous.Swap(now) < int64(time.Second) {
			return busy(r)
		}
		return r.do()
	}
}

// demandCase is a suite that passes with "strict". want is the kind of its failure in edition 2, or
// else its result. says is a part of its output.
type demandCase struct {
	steps      string
	quirk      func() quirk
	want, says string
}

const held = string(record.CheckPassed)

func runDemandCases(t *testing.T, cases map[string]demandCase) {
	t.Helper()
	simulated := func(opt *testOptions) { opt.Clocks = crew.SimulatedClocks }
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			steps := strings.ReplaceAll(c.steps, " / ", "\n")
			if l, r := runAtStore(t, "strict\n"+steps, c.quirk(), simulated); len(r.Failures()) > 0 {
				t.Errorf("without the edition, want a pass\n%s", &l.out)
			}
			l, r := runAtStore(t, "edition 2\n"+steps, c.quirk(), simulated)
			got := held
			for _, s := range r.Failures() {
				got = pick(s.FailureKind == "", string(s.Result), string(s.FailureKind))
			}
			if got != c.want || !strings.Contains(l.out.String(), c.says) {
				t.Errorf("got %s, want %s and %q\n%s", got, c.want, c.says, &l.out)
			}
		})
	}
}

func TestSteadyService(t *testing.T) {
	t.Parallel()
	sporadic := func() quirk { return everyNth(7, busy) }
	readOnly := func() quirk { return atPeers("carol", only("add", busy)) }
	sporadicAtCarol := func() quirk { return atPeers("carol", sporadic()) }
	runDemandCases(t, map[string]demandCase{
		"set":                 {set, sporadic, "no-recovery", "did not serve 20 requests in a row"},
		"register":            {register, sporadic, "no-recovery", "did not serve 20 requests in a row"},
		"beside a mild fault": {"lab latency 1ms / " + set, sporadic, "no-recovery", ""},
		"sporadic hangs":      {set, func() quirk { return everyNth(19, taking(time.Hour)) }, "no-recovery", ""},
		"one key of several": {register, func() quirk {
			return func(r request) (any, error) { return pick(r.args[0] == "k2", everyNth(2, busy), taking(0))(r) }
		}, "no-recovery", ""},
		"its own connections are cut":    {set, func() quirk { return everyNth(7, cutOff) }, held, ""},
		"a fault cuts other connections": {"lab hangup 5% / " + set, sporadic, "undecided", `end "hangup 5%"`},
		"a rate limit":                   {set + " rate 1", func() quirk { return between(5*time.Second, time.Hour, only("add", limited())) }, held, ""},
		"a read-only peer":               {set, readOnly, "no-recovery", `add "serving any"`},
		"serving any":                    {set + " serving any", readOnly, held, ""},
		"serving any, none":              {set + " serving any", sporadic, "no-recovery", ""},
		"an excused peer":                {"lab partition carol | * / " + register, sporadicAtCarol, held, "carol (excused by"},
		"all are excused":                {"lab latency 300ms / " + set, sporadic, "undecided", "no peer served 20 requests in a row"},
		"a peer that is down":            {"lab kill carol / " + register, sporadicAtCarol, held, ""},
		"slow answers":                   {set + " recovery 1s", func() quirk { return taking(3 * time.Second) }, held, ""},
		"dead connections at a low rate": {set + " at alice rate 1 recovery 5s", func() quirk {
			return between(5*time.Second, time.Hour, everyNth(2, firstN(12, busy)))
		}, held, ""},
		"a pool with 50 dead connections": {set, func() quirk {
			return between(4*time.Second, time.Hour, everyNth(2, firstN(50, busy)))
		}, held, ""},
	})
}

func TestMonotonicReads(t *testing.T) {
	t.Parallel()
	empty := func(request) (any, error) { return "", nil }
	gap := func() quirk {
		return between(2*time.Second, time.Hour, atPeers("carol", only("list", firstN(1, empty))))
	}
	// A slow read has the values from its start, so it lacks some that a quicker one has returned since.
	overtaken := func() quirk {
		return everyNth(2, only("list", func(r request) (any, error) {
			result, _ := r.do()
			return result, sleep.For(r.ctx, time.Second)
		}))
	}
	forgetsAtRestart := func() quirk { return between(2*time.Second, 3*time.Second, atPeers("carol", only("list", empty))) }
	const killed = "faults for 4s & / lab kill %s at 1900ms for 200ms / end / " + set + " rate 100 / wait"
	runDemandCases(t, map[string]demandCase{
		"one empty read":    {set, gap, "non-monotonic-read", `add "consistency eventual"`},
		"allowed":           {set + " consistency eventual", gap, held, ""},
		"a lagging replica": {set, func() quirk { return lagging(time.Second) }, held, ""},
		"overlapping reads": {set + " rate 100", overtaken, held, ""},
		"its restart":       {strings.Replace(killed, "%s", "carol", 1), forgetsAtRestart, held, ""},
		"another's restart": {strings.Replace(killed, "%s", "bob", 1), forgetsAtRestart, "non-monotonic-read", ""},
		"after its restart": {"lab restart carol / " + set, gap, "non-monotonic-read", ""},
	})
	if _, _, step := runStore(t, set+" consistency monotonic", gap()); step.FailureKind != "non-monotonic-read" {
		t.Errorf("with the setting, and without the edition: got the kind %q", step.FailureKind)
	}
}

func TestOpenRequests(t *testing.T) {
	t.Parallel()
	const http = "for alice bob carol / command add value = POST http://localhost/$value / end / "
	hang := func(d time.Duration) func() quirk {
		return func() quirk {
			return between(time.Second, time.Hour, atPeers("alice", only("add", firstN(1, taking(d)))))
		}
	}
	beside := func(fault string) string {
		return http + "parallel / branch / " + set + " / end / branch / lab sleep 3s / " + fault + " / end / end"
	}
	runDemandCases(t, map[string]demandCase{
		"it never ends":          {http + set, hang(time.Hour), "request-never-ends", "1 request neither answered nor closed"},
		"a late answer":          {"timeout 30s / " + http + set, hang(110 * time.Second), held, ""},
		"a long fault":           {beside("lab freeze bob for 1m"), hang(170 * time.Second), held, ""},
		"no HTTP request":        {set, hang(time.Hour), held, ""},
		"a kill":                 {beside("lab kill bob for 1s"), hang(time.Hour), "request-never-ends", ""},
		"a silent kill":          {beside("lab kill bob silent for 1s"), hang(time.Hour), held, `still open (excused by "kill bob silently")`},
		"an early silent kill":   {http + "lab kill bob silent for 1s / lab sleep 1s / " + set, hang(time.Hour), "request-never-ends", ""},
		"a move":                 {http + "lab move bob / " + set, hang(time.Hour), held, `still open (excused by "move bob`},
		"an active severe fault": {beside("lab partition alice | *"), hang(time.Hour), held, "still open (excused by"},
	})
}

func TestSomeCallersLeaveUnderChaos(t *testing.T) {
	t.Parallel()
	const http = "edition 2\nfor alice bob carol\ncommand add value = POST http://localhost/$value\nend\n"
	for faults, wantLeaving := range map[string]bool{
		"lab freeze bob for 1ms": false, "lab chaos freeze for 1s": true, "faults for 1s\nlab freeze bob at 0s for 1ms\nend": true,
	} {
		var left, stayed atomic.Int64
		runAtStore(t, http+faults+"\n"+set+" within 100ms", only("add", firstN(30, func(r request) (any, error) {
			pick(sleep.For(r.ctx, time.Second) == nil, &stayed, &left).Add(1)
			return r.do()
		})), func(opt *testOptions) { opt.Clocks = crew.SimulatedClocks })
		if (left.Load() > 0) != wantLeaving || stayed.Load() == 0 {
			t.Errorf("%s: %d callers left, and %d stayed", faults, left.Load(), stayed.Load())
		}
	}
}

func TestLateReadFindsLosses(t *testing.T) {
	t.Parallel()
	empty := only("list", func(request) (any, error) { return "", nil })
	for _, header := range []string{"", "strict\n"} {
		for until, want := range map[time.Duration]record.FailureKind{time.Hour: "lost-values", 15 * time.Second: ""} {
			l, _, step := runStore(t, header+set+" duplicates none recovery 10s", between(8*time.Second, until, empty))
			if step.FailureKind != want || want == "" && step.Status == record.Failed {
				t.Errorf("%sempty until %s: got the kind %q, want %q\n%s", header, until, step.FailureKind, want, &l.out)
			}
		}
	}
}
