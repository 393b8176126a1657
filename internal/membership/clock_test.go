package membership

import (
	"math"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/testkit/property"
)

func TestFutureStamps(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, _, _ := newTestStore("a")
		at := func(ahead time.Duration) app.Entry {
			return app.Entry{Key: "x", Value: []byte("v"), Stamp: app.Stamp{Wall: time.Now().Add(ahead).UnixNano(), Logical: math.MaxUint32, Node: "b"}}
		}
		year := at(365 * 24 * time.Hour)
		if _, err := s.merge(key("x"), year, true); err == nil {
			t.Error("accepted a stamp a year ahead")
		}
		near := at(maxAhead)
		if _, err := s.merge(key("x"), near, true); err != nil {
			t.Errorf("refused a stamp exactly at the limit: %v", err)
		}
		if e := s.mustSet(t, "x", "mine"); e.Stamp.Compare(near.Stamp) <= 0 {
			t.Errorf("stamp %s is not after %s", e.Stamp, near.Stamp)
		}
		if _, err := s.merge(key("x"), at(maxAhead+1), true); err == nil {
			t.Error("accepted a stamp just beyond the limit")
		}
		<-time.After(365 * 24 * time.Hour)
		if _, err := s.merge(key("x"), year, true); err != nil {
			t.Errorf("refused a stamp a year later: %v", err)
		}
	})
}

func TestStampsGrow(t *testing.T) {
	t.Parallel()
	property.Check(t, func(t *rapid.T) {
		c := NewClock()
		var last app.Stamp
		for range rapid.IntRange(1, 50).Draw(t, "steps") {
			if rapid.Bool().Draw(t, "see") {
				seen := app.Stamp{
					Wall:    c.Now().UnixNano() + rapid.Int64Range(-int64(time.Hour), 2*int64(maxAhead)).Draw(t, "drift"),
					Logical: rapid.Uint32().Draw(t, "logical"), Node: "other",
				}
				if rapid.IntRange(0, 9).Draw(t, "most") == 0 {
					seen.Logical = math.MaxUint32
				}
				if c.observe(seen) && seen.Compare(last) > 0 {
					last = seen
				}
				continue
			}
			s := c.Stamp("me")
			if s.Wall < last.Wall || s.Wall == last.Wall && s.Logical <= last.Logical {
				t.Fatalf("stamp %s is not larger than the stamp before, %s", s, last)
			}
			if ahead := time.Until(s.Time()); ahead > maxAhead+time.Second {
				t.Fatalf("the clock is %s ahead", ahead)
			}
			last = s
		}
	})
}
