package membership

import (
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"peerlab.example/peerlab/internal/testkit/property"
)

// TestWriterWithWrongClock checks that a wrong clock does not keep data from others, while it is
// wrong and after it was corrected, and that the clocks of others are not affected.
func TestWriterWithWrongClock(t *testing.T) {
	t.Parallel()
	for _, skew := range []time.Duration{24 * time.Hour, -24 * time.Hour} {
		t.Run(skew.String(), func(t *testing.T) {
			t.Parallel()
			inLab(t, "lan", func(t *testing.T, l *lab) {
				mad := l.start("mad")
				clock := mad.cfg.Clock
				clock.Skew(skew)
				mad.set("early", "1") // before it knows the time of others
				p := []*peer{mad, l.start("a"), l.start("b")}
				for _, x := range p[1:] {
					x.join(mad)
				}
				l.agree(time.Minute, p, "early=1")
				p[1].set("early", "2")
				l.agree(time.Minute, p, "early=2") // mad may need some probes to learn the time of others
				mad.set("early", "3")
				l.agree(5*time.Second, p, "early=3")
				clock.Skew(0)
				mad.set("late", "4")
				mad.remove("early")
				l.agree(5*time.Second, p, "late=4")
				if e := p[1].Entries("chat")[0]; time.Until(e.Stamp.Time()) > maxAhead {
					t.Errorf("the wrong clock moved the stamps to %s", e.Stamp)
				}
			})
		})
	}
}

// TestClocksOfEarlyVersions has members that do not send their time. They refuse what a wrong clock
// stamps, but take it as soon as the clock is right.
func TestClocksOfEarlyVersions(t *testing.T) {
	t.Parallel()
	inLab(t, "lan", func(t *testing.T, l *lab) {
		p := l.group("a", "b")
		p[0].store.clock = NewClock() // learns nothing from probes
		p[0].store.clock.Skew(time.Hour)
		p[1].store.clock = NewClock()
		p[0].set("colour", "red")
		<-time.After(time.Minute)
		if got := p[1].holds(); got != "" {
			t.Errorf("b holds %s", got)
		}
		p[0].store.clock.Skew(0)
		p[0].set("shape", "round")
		l.agree(time.Minute, p, "colour=red shape=round")
	})
}

// TestStoresConvergeWithAnyClocks writes with clocks that are hours off and change all the time.
// Once they are right, all stores agree, and take each other's writes.
func TestStoresConvergeWithAnyClocks(t *testing.T) {
	t.Parallel()
	property.Check(t, func(t *rapid.T) {
		var stores []*dataStore
		for i := range 3 {
			s, _, _ := newTestStore(fmt.Sprint("n", i))
			stores = append(stores, s)
		}
		any := rapid.SampledFrom(stores)
		sync := func() {
			for _, s := range stores {
				for _, from := range stores {
					s.mergeAll(from)
				}
				s.restampOwnEntries()
			}
		}
		for range rapid.IntRange(1, 40).Draw(t, "steps") {
			s := any.Draw(t, "at")
			switch k := key(rapid.SampledFrom([]string{"a", "b"}).Draw(t, "key")); rapid.IntRange(0, 4).Draw(t, "step") {
			case 0:
				s.clock.Skew(time.Duration(rapid.IntRange(-90, 90).Draw(t, "minutes")) * time.Minute)
			case 1, 2:
				if err := s.set(k, []byte(rapid.StringMatching(`[xy]{0,2}`).Draw(t, "value"))); err != nil {
					t.Fatal(err)
				}
			case 3:
				if err := s.remove(k); err != nil {
					t.Fatal(err)
				}
			case 4:
				s.mergeAll(any.Draw(t, "from"))
				s.restampOwnEntries()
			}
		}
		for _, s := range stores {
			s.clock.Skew(0)
		}
		for range 3 {
			sync()
		}
		last := any.Draw(t, "last")
		if err := last.set(key("a"), []byte("last")); err != nil {
			t.Fatal(err)
		}
		sync()
		for _, s := range stores {
			if v, _ := s.get(key("a")); string(v) != "last" {
				t.Fatalf("store %s has %q, want the last value", s.self, v)
			}
			if d := cmp.Diff(stores[0].data, s.data); d != "" {
				t.Fatalf("stores n0 and %s differ (-n0 +%[1]s):\n%s", s.self, d)
			}
			s.checkSums(t)
		}
	})
}
