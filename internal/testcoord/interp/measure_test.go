package interp

import (
	"testing"
	"time"

	"peerlab.example/peerlab/internal/testcoord/crew"
)

func TestMeasure(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, `peers alice bob
measure talk from joined to message
measure late from shown text=begin to shown text=end by bob
measure never from left to lost
all init
lab sleep 2s
alice msg one
expect bob event message
bob shout begin
lab sleep 1s
bob shout end
expect bob event shown text=end
expect measure talk max > 1s
expect measure talk p95 < 3s
expect measure late p50 = 1s
expect measure late max < 500ms
expect measure never min > 1s
`, testOptions{RunOptions: RunOptions{KeepGoing: true}}, nil)
	if err != nil || r.Failed != 2 || len(r.Measures) != 3 {
		t.Fatalf("error %v, result %+v, want 2 failed steps and 3 measures\n%s", err, r, l.out.String())
	}
	if got := r.Measures[1].Samples; len(got) != 1 || got[0].To-got[0].From != time.Second || got[0].Peer != "bob" {
		t.Errorf("got %+v, want one sample of 1s at bob", got)
	}
	wantOutput(t, l, "max is 1s", "seen    late  p50 1s  p95 1s  max 1s  mean 1s  of 1", "nothing was measured so far: no matching left event", "measure talk  p50 2s", "warn               measure never  nothing was measured: no matching left event")
}

// TestMeasureFromABurst has a "joined" for each member. They start one duration, and not one for each message.
func TestMeasureFromABurst(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, `peers alice bob carol
measure talk from joined to message by bob
all init
repeat 3
  lab sleep 2s
  alice msg hello
end
expect bob event message x 3
expect measure talk max < 3s
`, testOptions{}, nil)
	if err != nil || r.Failed != 0 {
		t.Fatalf("error %v, result %+v, want a pass\n%s", err, r, l.out.String())
	}
}

// TestRate measures the rate of a metric at two peers that receive different numbers of messages.
func TestRate(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, `peers alice bob carol
param window = 2s
all init
expect all within 5s metric members = 3
parallel
  measure heard rate heard_total{from=carol} for $window by alice,bob
  branch
    lab sleep 500ms
    carol msg one
    carol msg two
    carol msg three
  end
end
expect measure heard p50 = 1.5
expect measure heard max <= 1
measure quiet rate heard_total for 1s
expect measure quiet max = 0
`, testOptions{RunOptions: RunOptions{KeepGoing: true}}, nil)
	if err != nil || r.Failed != 1 || len(r.Measures) != 2 {
		t.Fatalf("error %v, result %+v, want 1 failed step and 2 measures\n%s", err, r, l.out.String())
	}
	got := r.Measures[0]
	if !got.Rate || len(got.Samples) != 2 || got.Samples[1].Peer != "bob" || got.Samples[1].Value != 1.5 {
		t.Errorf("got %+v, want the rates of 2 peers, with 1.5 at bob", got)
	}
	wantOutput(t, l, "max is 1.5/s", "seen    heard  p50 1.5/s  p95 1.5/s  max 1.5/s  mean 1.5/s  of 2", "event   alice  1.5/s, from +", "measure quiet  p50 0/s")
}

// spreadSuite sends two messages. The first reaches both others, and the second only bob.
const spreadSuite = `peers alice bob carol
param warm = 2s
measure spread from publish to deliver per id within 1s
measure later from publish to deliver after "warm-up" within 1s per id
measure hops of event deliver hops>0 hops after $warm
section "warm-up"
alice emit publish id=1
alice emit deliver id=1 hops=0
lab sleep 100ms
bob,carol emit deliver id=1 hops=1
carol emit deliver id=1 hops=2
lab sleep 2s
section "load"
alice emit publish id=2
lab sleep 300ms
bob emit deliver id=2 hops=4
expect measure spread p50 = 100ms
expect measure spread.reached mean = 75%
expect measure spread.half max = 300ms
expect measure spread.duplicates mean = 0.25
expect measure later.reached max = 0.5
expect measure hops mean = 4
`

func TestMeasureSpread(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, spreadSuite+`expect measure spread mean < 1h
expect measure spread.last max < 1h
expect measure spread.reached min > 99%
expect measure hops max < 1s
`, testOptions{RunOptions: RunOptions{KeepGoing: true}}, nil)
	if err != nil || r.Failed != 4 || len(r.Measures) != 11 {
		t.Fatalf("error %v, result %+v, want 4 failed steps and 11 measures\n%s", err, r, l.out.String())
	}
	wantOutput(t, l, "mean is never", `event   carol  never, from +2.1s on, for "2"`, "min is 50%",
		`the measure hops has values such as 4, and "1s" is not a number`,
		"measure spread  p50 100ms  p95 never  max never  mean never  of 4, 1 missed")
}

// TestMeasureBeyondTheLimit checks that measures see the events for which the record has no room.
func TestMeasureBeyondTheLimit(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, spreadSuite, testOptions{RunOptions: RunOptions{Options: crew.Options{KeepEvents: 1}}}, nil)
	if err != nil || r.Failed != 0 || r.Missed == 0 {
		t.Fatalf("error %v, result %+v, want a pass with missed events\n%s", err, r, l.out.String())
	}
}

func TestMeasureOfAnswers(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, `peers alice bob carol
all init
lab kill carol
repeat 2
  measure age of metric age_seconds
end
repeat 1 as i
  measure table of member list by alice
  measure heard of metric heard_total{from=p$i}
end
measure count of answer member count by bob,carol
expect measure age mean = 1.5
expect measure table max = 2
expect measure count min = 3
measure name of member list json [0].name
measure none of metric temperature
`, testOptions{RunOptions: RunOptions{KeepGoing: true}}, nil)
	if err != nil || r.Failed != 2 || r.Measures[0].Count != 4 {
		t.Fatalf("error %v, result %+v, want 2 failed steps and 4 ages\n%s", err, r, l.out.String())
	}
	wantOutput(t, l, "left out: peers that were down (1)", `no value is a number; alice has "alice"`, "alice: there is no such temperature")
}

func TestMeasureWhileNobodyRuns(t *testing.T) {
	t.Parallel()
	l, r := mustPass(t, `peers alice
lab churn up 1s down 1s for 20s &
repeat 20
  measure age of metric age_seconds
  lab sleep 1s
end
`)
	if got := measureNamed(t, r, "age"); got.Count == 0 || got.Count == 20 {
		t.Errorf("got %s, want values in only some rounds", got)
	}
	wantOutput(t, l, "rounds without a value (")
}

func TestMeasureOfDeadPeers(t *testing.T) {
	t.Parallel()
	l, r, _ := runSuite(t, `peers alice
lab kill alice
measure age of metric age_seconds by alice
measure heard rate heard_total for 1s by alice
measure shape graph echo alice
`, testOptions{RunOptions: RunOptions{KeepGoing: true}}, nil)
	wantStatuses(t, l, r, "2 ok", "3 FAIL", "4 FAIL", "5 FAIL")
}
