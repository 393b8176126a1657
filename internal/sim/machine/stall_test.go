package machine

import (
	"strings"
	"testing"
	"time"
)

// TestStall checks that a stall pauses one goroutine until its end, and names the site.
func TestStall(t *testing.T) {
	l := newLab(t, 1)
	id := l.start(alice, "work").ID
	l.Run(time.Second)
	stall := func(key uint64) (site, out string) {
		c := l.Fork()
		defer c.Close()
		l.out.Reset()
		c.Process(id).Stall(Stall{Key: key, Length: 500 * time.Millisecond})
		c.Run(1600 * time.Millisecond)
		return c.Process(id).StalledAt(key), l.out.String()
	}
	lines := map[string]string{
		"hot":  "guest/stall.go:11 < guest/stall.go:24 < ",
		"rare": "guest/stall.go:11 < guest/stall.go:25 < ",
		"read": "guest/stall.go:26 < ",
		"sync": "guest/stall.go:27 < ",
	}
	count := map[string]int{}
	for key := range uint64(100) {
		site, out := stall(key)
		name := strings.TrimSuffix(strings.TrimPrefix(out, "1.5s alice: "), " goes on\n")
		if want, ok := lines[name]; !ok || !strings.HasPrefix(site, want) {
			t.Fatalf("key %d: the site is %q, and the output %q", key, site, out)
		}
		if count[name]++; count[name] == 1 {
			if again, _ := stall(key); again != site {
				t.Errorf("key %d: got %q, and then %q", key, site, again)
			}
		}
	}
	if t.Log(count); min(count["rare"], count["read"], count["sync"]) <= count["hot"] {
		t.Errorf("got %v, want each of the rare sites more often than the hot one", count)
	}
}

func TestStallEndsEarly(t *testing.T) {
	l := newLab(t, 1)
	p := l.start(alice, "work")
	l.Stalled = (*World).Pause
	p.Stall(Stall{Key: 1, Length: time.Minute})
	l.Run(time.Minute)
	l.Run(l.Now() + time.Second)
	l.want(t)
	p.EndStall(1)
	if l.Run(l.Now() + 2*stallStep); !strings.HasSuffix(l.out.String(), " goes on\n") {
		t.Errorf("got %q after the end of the stall", l.out.String())
	}
}

func TestNewSite(t *testing.T) {
	for calls, want := range map[string]StallSite{
		"sync/mutex.go:45 net/http/server.go:1":                      {},
		"sync/mutex.go:45 log/log.go:1 store/db/db.go:2 ./main.go:3": {text: "db/db.go:2 < main.go:3", inMain: true},
		"sync/pool.go:1 regexp/exec.go:1 strings/replace.go:1":       {},
		"a.org/raft@v1.0.0/log.go:1 store/main.go:2":                 {text: "raft@v1.0.0/log.go:1 < store/main.go:2"},
		"peerlab.example/peerlab/internal/event/log.go:1":            {text: "event/log.go:1"},
		"a.go:1 a.go:2 a.go:3 a.go:4 a.go:5":                         {text: "a.go:1 < a.go:2 < a.go:3 < a.go:4", inMain: true},
	} {
		if got := NewSite(strings.Fields(calls)); got.text != want.text || got.inMain != want.inMain {
			t.Errorf("%s: got %+v, want %+v", calls, got, want)
		}
	}
}
