package measure

import (
	"slices"
	"testing"
	"time"
)

// read returns a reading with times in seconds. A negative value is unknown.
func read(life int, began, uptime time.Duration, value float64) Reading {
	return Reading{Life: life, Began: began * time.Second, Uptime: uptime * time.Second, Known: value >= 0, Value: value}
}

func TestRate(t *testing.T) {
	t.Parallel()
	var peers []*Growth
	grow := func(peer string, first Reading, later ...Reading) {
		peers = append(peers, NewGrowth(peer, first))
		for _, r := range later {
			if !peers[len(peers)-1].Add(r) {
				t.Errorf("%s: %+v counts as a fall", peer, r)
			}
		}
	}
	grow("calm", read(1, 0, 5, 100), read(1, 0, 6, -1), read(1, 0, 15, 130))
	grow("twice", read(1, 0, 5, 100), read(1, 0, 7, 110), read(1, 0, 8, -1), read(3, 9, 12, 200))
	grow("returns", read(1, 0, 5, -1), read(2, 5, 9, 8))
	grow("thaws", read(1, 0, 5, -1), read(1, 0, 8, 100), read(1, 0, 10, 101))
	grow("down", read(1, 0, 5, -1), read(1, 0, 5, -1))
	m := Rate("sent", peers)
	if got, want := figures(m), []float64{30.0 / 10, 210.0 / 5, 8.0 / 4, 1.0 / 2}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	wantWarnings(t, m, "peers that were down: 1", "unread seconds of uptime: 5")
	if peers[0].Add(read(1, 0, 16, 129)) {
		t.Error("a counter has fallen unnoticed")
	}
}
