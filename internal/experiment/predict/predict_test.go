package predict

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/membership"
)

func lan(t *testing.T, n int, loss float64) Group {
	t.Helper()
	tuning, err := membership.Profile("lan")
	if err != nil {
		t.Fatal(err)
	}
	return Group{Peers: n, Tuning: tuning, Loss: loss}
}

// TestSuspected compares the formula with simulated probes that are not synchronized.
func TestSuspected(t *testing.T) {
	t.Parallel()
	l := lan(t, 50, 0)
	chance := rand.New(rand.NewPCG(3, 4))
	var sum float64
	const games = 20000
	for range games {
		first := math.Inf(1) // in probe intervals
		for range l.Peers - 1 {
			// Each other peer has the crashed peer at a random position in its probe order, and
			// starts its intervals at a random time.
			first = math.Min(first, float64(chance.IntN(l.Peers-1))+chance.Float64())
		}
		sum += first + 1
	}
	want := l.suspected().Seconds() / l.Tuning.ProbeInterval.Seconds()
	if mean := sum / games; math.Abs(mean-want) > 0.05*want {
		t.Errorf("predicted %.2f intervals, simulated %.2f", want, mean)
	}
}

func TestFalseSuspicion(t *testing.T) {
	t.Parallel()
	l := lan(t, 50, 0.2)
	chance := rand.New(rand.NewPCG(5, 6))
	arrives := func(packets int) bool {
		for range packets {
			if chance.Float64() < l.Loss {
				return false
			}
		}
		return true
	}
	const games = 200000
	wrong := 0
	for range games {
		ok := arrives(2)
		for range l.Tuning.IndirectChecks {
			ok = arrives(4) || ok
		}
		if !ok {
			wrong++
		}
	}
	want := l.falseSuspicion()
	if got := float64(wrong) / games; math.Abs(got-want) > 0.05*want {
		t.Errorf("predicted %.5f, simulated %.5f", want, got)
	}
}

// TestFigures checks how the figures grow with the number of peers, and compares some of them with
// numbers computed by hand.
func TestFigures(t *testing.T) {
	t.Parallel()
	var before Figures
	for _, n := range []int{1, 2, 3, 5, 10, 32, 33, 100, 500, 1000} {
		l := lan(t, n, 0)
		f, err := Of(l)
		if err != nil {
			t.Fatal(err)
		}
		least, most := l.suspicion()
		if f.Half < before.Half || f.Lost < before.Lost && n > 5 || f.Suspected > f.Lost || least > most || f.LostByAll < f.Lost {
			t.Errorf("%d peers: %+v", n, f)
		}
		before = f
	}
	l := lan(t, 100, 0)
	f, err := Of(l)
	if err != nil {
		t.Fatal(err)
	}
	// A suspicion lasts 4·log10(100) to 6·4·log10(100) seconds. Each second, a peer sends one ping
	// and one ack. Every ⌈log2(100/32)⌉+1 = 3 intervals of 30 s, it takes part in two full syncs,
	// and sends 100 states in each.
	if least, most := l.suspicion(); least != 8*time.Second || most != 48*time.Second || f.Packets != 2 || math.Abs(f.States-200.0/90) > 1e-9 {
		t.Errorf("%+v", f)
	}
	if _, err := Of(lan(t, 0, 0)); err == nil {
		t.Error("a lab without peers was accepted")
	}
	if _, err := Of(lan(t, 10, 1)); err == nil {
		t.Error("a loss of all packets was accepted")
	}
}
