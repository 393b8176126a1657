package measure

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/record"
)

func lanGossip(peers int, loss float64) Epidemic {
	return Epidemic{peers, record.Gossip{Interval: 200 * time.Millisecond, Fanout: 3, RetransmitMult: 4}, loss}
}

// TestEpidemic compares the formula with the mean of many simulated epidemics.
func TestEpidemic(t *testing.T) {
	t.Parallel()
	chance := rand.New(rand.NewPCG(1, 2))
	for _, e := range []Epidemic{lanGossip(10, 0), lanGossip(100, 0), lanGossip(100, 0.3), lanGossip(300, 0)} {
		const rounds = 12
		mean := make([]float64, rounds+1)
		const games = 300
		for range games {
			for i, n := range play(e, rounds, chance) {
				mean[i] += float64(n) / games
			}
		}
		known := e.Known()
		for round := range min(rounds+1, len(known)) {
			if off := math.Abs(known[round]-mean[round]) / float64(e.Peers); off > 0.08 {
				t.Errorf("%d peers, loss %g, round %d: predicted that %.1f peers know the message, simulated %.1f", e.Peers, e.Loss, round, known[round], mean[round])
			}
		}
	}
}

// play simulates one epidemic, and returns how many peers know the message after each round.
func play(e Epidemic, rounds int, chance *rand.Rand) []int {
	// sent has the number of packets that each peer may still send. It is 0 if the peer does not know
	// the message, and -1 if the peer has stopped sending.
	sent := make([]int, e.Peers)
	limit := int(e.retransmits())
	sent[0] = limit
	count := 1
	out := []int{count}
	for range rounds {
		var learned []int
		for i := range sent {
			for range e.Fanout {
				if sent[i] <= 0 {
					break
				}
				if sent[i]--; sent[i] == 0 {
					sent[i] = -1
				}
				to := chance.IntN(e.Peers - 1)
				if to >= i {
					to++
				}
				if chance.Float64() >= e.Loss {
					learned = append(learned, to)
				}
			}
		}
		for _, i := range learned {
			if sent[i] == 0 {
				sent[i] = limit
				count++
			}
		}
		out = append(out, count)
	}
	return out
}

// TestEpidemicEnds compares the time until half and all know with the median of simulated epidemics.
func TestEpidemicEnds(t *testing.T) {
	t.Parallel()
	chance := rand.New(rand.NewPCG(1, 2))
	for _, e := range []Epidemic{lanGossip(10, 0), lanGossip(30, 0), lanGossip(300, 0)} {
		for _, share := range []float64{0.5, 1} {
			var rounds []int
			for range 201 {
				reached := func(known int) bool { return float64(known) >= share*float64(e.Peers) }
				rounds = append(rounds, slices.IndexFunc(play(e, 12, chance), reached))
			}
			slices.Sort(rounds)
			if got, ok := e.Until(share); !ok || got != e.Round(rounds[100]) {
				t.Errorf("a share %g of %d peers: predicted %v, simulated %v", share, e.Peers, got, e.Round(rounds[100]))
			}
		}
	}
	if got, ok := lanGossip(100, 0.9).Until(1); ok {
		t.Errorf("with 90%% loss, all know after %v, want never", got)
	}
}
