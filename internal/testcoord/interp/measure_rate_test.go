package interp

import (
	"context"
	"math"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/record"
)

// wantRates checks the values of a measure, and that it counts one peer as down.
func wantRates(t *testing.T, m record.Measure, want map[string]float64) {
	t.Helper()
	differs := func(s record.Sample) bool { return math.Abs(float64(s.Value)-want[s.Peer]) > 1e-6 }
	if len(m.Samples) != len(want) || slices.ContainsFunc(m.Samples, differs) {
		t.Errorf("got %+v, want %v", m.Samples, want)
	}
	if len(m.Warnings) > 0 || m.LeftOut["peers that were down"] != 1 {
		t.Errorf("got %s with the warnings %+v", m, m.Warnings)
	}
}

func TestRateAcrossLives(t *testing.T) {
	t.Parallel()
	_, r := mustPass(t, `peers talker twice ends returns down frozen
all init
talker msg before
lab kill returns,down
measure heard rate heard_total for 10s &
talker msg one
lab sleep 2500ms
lab kill twice,ends
lab freeze frozen
lab sleep 2s
lab restart twice,returns
lab add new
twice,returns,new init
talker msg two
talker msg three
`)
	want := map[string]float64{"talker": 0, "twice": 3 / 7.5, "ends": 1 / 2.0, "returns": 2 / 5.5, "frozen": 1 / 2.0, "new": 2 / 5.5}
	wantRates(t, measureNamed(t, r, "heard"), want)
}

// TestRateOfAMeter has machines that count 100 bytes in each of the first 4 seconds, and then 1000.
func TestRateOfAMeter(t *testing.T) {
	t.Parallel()
	var opt testOptions
	opt.Meter = func(context.Context, string) (network.Traffic, error) {
		age := time.Since(time.Now().Truncate(time.Hour)).Seconds()
		return network.Traffic{ReceivedBytes: uint64(100*min(age, 4) + 1000*max(age-4, 0))}, nil
	}
	l, r, err := runSuite(t, `peers calm twice ends frozen down
lab kill down
measure got rate net_received_bytes_total for 10s &
lab sleep 500ms
lab kill twice,ends
lab freeze frozen
lab sleep 8s
lab restart twice
`, opt, nil)
	if err != nil || !r.OK() {
		t.Fatalf("error %v\n%s", err, l.out.String())
	}
	want := map[string]float64{"calm": 640, "twice": (50 + 1500) / 2, "ends": 100, "frozen": 640}
	wantRates(t, measureNamed(t, r, "got"), want)
}

func TestRateLetsFaultsHappen(t *testing.T) {
	t.Parallel()
	_, r := mustPass(t, `peers alice bob
measure heard rate heard_total for 10s &
faults for 3s
  lab kill bob at 1500ms for 1s
end
`)
	if lives := r.Lives; len(lives) != 3 || lives[2].From != 2500*time.Millisecond {
		t.Errorf("got the lives %+v, want bob to return after 2.5s", lives)
	}
}

func TestExpectWaitsForARate(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, `peers alice bob
all init
measure heard rate heard_total for 2s &
alice msg one
expect measure heard max = 0
`, testOptions{}, nil)
	if err != nil || r.Failed != 1 {
		t.Fatalf("error %v, want a failed step\n%s", err, l.out.String())
	}
	wantOutput(t, l, "max is 0.5/s")
}

// runWithCounter runs a suite in which each reading of heard_total asks value, with its number from 1.
func runWithCounter(t *testing.T, src string, value func(reading int64) int64) (l *fakeLab, r *result, readings int64) {
	t.Helper()
	var count atomic.Int64
	table, err := command.New(app.Spec{
		Name: "metrics", Summary: "for tests", Example: "metrics x", Params: []app.Param{{Name: "name", Kind: app.Word}},
		Run: func(context.Context, *app.Env, app.Args) (any, error) {
			return []object{{"name": "heard_total", "value": value(count.Add(1))}}, nil
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	l, r, err = runSuite(t, src, testOptions{Commands: func(string) *command.Table { return table }}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return l, r, count.Load()
}

// TestRateOfAFallingCounter has a counter that is higher at the end than at the start.
func TestRateOfAFallingCounter(t *testing.T) {
	t.Parallel()
	l, r, _ := runWithCounter(t, "peers alice\nmeasure heard rate heard_total for 20s\n", func(n int64) int64 { return n % 4 })
	if r.Failed != 1 {
		t.Errorf("want a failed step\n%s", l.out.String())
	}
	wantOutput(t, l, "cannot compute a rate: heard_total decreased at alice without a restart")
}

func TestLongRateNeedsFewReadings(t *testing.T) {
	t.Parallel()
	const rate = "peers alice\nmeasure heard rate heard_total for 1h &\n"
	seconds := func(int64) int64 { return time.Now().Unix() }
	if _, _, readings := runWithCounter(t, rate+"lab sleep 50m\n", seconds); readings > 15 {
		t.Errorf("got %d readings without faults, want at most 15", readings)
	}
	_, r, readings := runWithCounter(t, rate+"lab sleep 50m\nlab kill alice\n", seconds)
	if got := measureNamed(t, r, "heard"); readings > 80 || math.Abs(float64(got.Mean)-1) > 0.001 || len(got.LeftOut) != 1 {
		t.Errorf("got %+v from %d readings, want 1/s and a count from at most 80", got, readings)
	}
}
