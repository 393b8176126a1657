package record

import (
	"testing"
	"time"
)

func TestTimeOfLoss(t *testing.T) {
	t.Parallel()
	faults := Faults{{From: 10, To: 40}, {Down: "a", From: 20, To: 22}, {Down: "a", From: 25, To: 27}, {Down: "b", From: 60, To: 70}}
	for name, c := range map[string]struct {
		loss Loss
		want time.Duration
	}{
		"the first outage":           {Loss{From: 5, To: 30, Seen: true}, 20},
		"seen during a restart":      {Loss{From: 21, To: 30, Seen: true}, 25},
		"written during a fault":     {Loss{From: 30, To: 35}, 30},
		"missed before a later kill": {Loss{From: 50, To: 55}, 55},
		"gone before a later kill":   {Loss{From: 50, To: 55, Seen: true}, 55},
		"before all faults":          {Loss{From: 1, To: 2, Seen: true}, 2},
		"after all faults":           {Loss{From: 80, To: 85}, 85},
	} {
		if got := faults.TimeOf(c.loss); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}
