package suite

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/nat"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

// fakeRouters notes resets, and reports some packets when their time has come.
type fakeRouters struct {
	packets []timedPassage
	mu      sync.Mutex
	resets  []string
}

type timedPassage struct {
	at time.Duration
	nat.Passage
}

func (r *fakeRouters) Reset(_ context.Context, name string, move bool) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.resets = append(r.resets, fmt.Sprint(name, " ", move))
	return nil
}

func (r *fakeRouters) Blocked() []nat.Blocked {
	var l nat.Ledger
	now := time.Since(time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)) // the start of virtual time
	for _, p := range r.packets {
		if p.at <= now {
			l.Add(p.at, p.Passage)
		}
	}
	return l.Blocked()
}

// runRouted runs a suite with fake routers. A packet is "TIME SENDER PORT [REASON]", and is for alice.
func runRouted(t *testing.T, seed uint64, src string, packets ...string) (*result, *fakeRouters) {
	t.Helper()
	routers := &fakeRouters{}
	for _, text := range packets {
		w := append(strings.Fields(text), "")
		at, _ := time.ParseDuration(w[0])
		routers.packets = append(routers.packets, timedPassage{at, nat.Passage{
			Router: "alice", From: w[1], To: "alice", Address: netip.MustParseAddrPort("100.64.0.1:" + w[2]), Why: nat.Reason(w[3]),
		}})
	}
	opt := testOptions{RunOptions: RunOptions{Options: crew.Options{Routers: routers}, Seed: seed, KeepGoing: true}}
	_, r, err := runSuite(t, src, opt, nil)
	if err != nil {
		t.Fatal(err)
	}
	return r, routers
}

func TestBehind(t *testing.T) {
	t.Parallel()
	home := func(peer string, idle time.Duration) nat.Router {
		return nat.Router{Peer: peer, Kind: nat.Home, Idle: idle}
	}
	for src, want := range map[string][]nat.Router{
		"behind home alice bob idle 30s":                 {home("alice", 30*time.Second), home("bob", 30*time.Second)},
		"group g = p[1..2]\nbehind home g":               {home("p1", nat.DefaultIdle), home("p2", nat.DefaultIdle)},
		"param k = none\nbehind $k alice\nbehind home b": {home("b", nat.DefaultIdle)},
		"peers idle b\nbehind home idle b":               {home("idle", nat.DefaultIdle), home("b", nat.DefaultIdle)},
		"peers a\nbehind home b\nlab add b":              {home("b", nat.DefaultIdle)},
		"behind init\nbehind msg home":                   nil, // a peer with that name
	} {
		s, err := parse("test.lab", src)
		if err != nil {
			t.Errorf("%q: %v", src, err)
		} else if d := cmp.Diff(want, s.Routers); d != "" {
			t.Errorf("%q (-want +got):\n%s", src, d)
		}
	}
}

func TestRouterSteps(t *testing.T) {
	t.Parallel()
	r, routers := runRouted(t, 1, `peers alice bob carol
behind home bob
lab router all forget
lab router any move
lab kill bob
lab router bob move
lab restart bob
expect bob event fault kind=router active=true x 3`)
	if want := []string{"bob false", "bob true", "bob true"}; !r.OK() || !slices.Equal(routers.resets, want) {
		t.Errorf("got %q and the failures %v, want %q", routers.resets, r.Failures(), want)
	}
}

// TestChaosAtRouters checks that the usual chaos resets routers, and that a block repeats it.
func TestChaosAtRouters(t *testing.T) {
	t.Parallel()
	const head = "peers alice bob carol\nbehind home bob\n"
	drawn, routers := runRouted(t, 1, head+"lab chaos every 1s for 1m")
	if seen := slices.Compact(slices.Sorted(slices.Values(routers.resets))); !slices.Equal(seen, []string{"bob false", "bob true"}) {
		t.Fatalf("got the resets %q, want that only bob's router forgets and moves", routers.resets)
	}
	plain, again := runRouted(t, 2, head+"faults for 1m\n"+strings.Join(timedFaults(drawn), "\n")+"\nend")
	if !drawn.OK() || !plain.OK() || !slices.Equal(again.resets, routers.resets) {
		t.Errorf("the block gives %q and %v, want %q", again.resets, plain.Failures(), routers.resets)
	}
}

// TestRouterCauses checks which drops the last failed step names. Each suite begins with a second of sleep.
func TestRouterCauses(t *testing.T) {
	t.Parallel()
	const (
		fails   = "bob within 2s sleep 1h" // from 1 s to 3 s
		waits   = "expect alice within 2s event message"
		dropped = "alice's router dropped UDP for 100.64.0.1:1 from bob "
		cause   = "cause   " + dropped
		unasked = ", because alice had sent nothing to that address"
		ended   = ", because the mapping had ended"
		idle    = "; it had been idle for too long"
		member  = "cause   alice is behind a router, but peerlab's members must be reachable"
	)
	for _, tt := range []struct{ name, steps, packets, want string }{
		{"a drop during a command", fails, "2s bob 1 unasked", cause + "at 2.00 s" + unasked},
		{"the most telling drop", fails, "1.5s bob 2 private, 2s bob 1 unasked", cause + "at 2.00 s" + unasked},
		{"an earlier drop", fails, "0.5s bob 1 unasked", ""},
		{"a drop of another peer", fails, "2s carol 1 unasked", ""},
		{"a drop of a peer that has passed", "alice,carol within 2s sleep $I", "1.5s bob 1 unasked", ""},
		{"a punched hole", fails, "1.5s bob 1 unasked, 2s bob 1", ""},
		{"another way", fails, "1.5s bob 2 private, 2s bob 1, 2.5s bob 2 private", ""},
		{"a way that has closed", fails, "1.5s bob 1, 2s bob 1 ended", cause + "at 2.00 s" + ended + idle},
		{"a way that has closed before", fails, "0.5s bob 1 ended, 2s bob 1 ended", cause + "at 2.00 s" + ended + idle},
		{"a way that the peer did not need", "bob noop\n" + fails, "0.5s bob 1 ended, 2s bob 1 ended", "fault   " + dropped + "since 0.50 s" + ended},
		{"a way of others", "carol within 2s sleep 1h", "2s bob 1 ended", "fault   " + dropped + "since 2.00 s" + ended},
		{"a reset", "lab router alice forget\n" + fails, "2s bob 1 ended", cause + "at 2.00 s" + ended + "; it forgot its mappings at 1.00 s"},
		{"drops that go on anyway", fails, "0.5s bob 1 unasked, 2s bob 1 unasked", "fault   " + dropped + "since 0.50 s" + unasked},
		{"a second try", fails + "\n" + fails, "2s bob 1 unasked, 4s bob 1 unasked", cause + "at 4.00 s" + unasked},
		{"a command that should have failed", "! bob sleep 2s", "2s bob 1 unasked", ""},
		{"a retry", "retry bob within 2s echo a until output = b", "2s bob 1 unasked", cause + "at 2.00 s" + unasked},
		{"a drop during an expectation", waits, "2s bob 1 unasked", cause + "at 2.00 s" + unasked},
		{"a drop of the command before it", "bob sleep 1s\n" + waits, "1.5s bob 1 unasked", cause + "at 1.50 s" + unasked},
		{"a drop of an earlier command", "bob sleep 1s\nbob sleep 1s\n" + waits, "1.5s bob 1 unasked", ""},
		{"a relay", "bob sleep 1s\n" + waits, "1.5s bob 1 unasked, 1.6s carol 1", ""},
		{"a command that has failed by itself", fails + "\n" + waits, "2s bob 1 unasked", ""},
		{"a wrong answer", "bob sleep 1s\nexpect bob output = x", "1.5s bob 1 unasked", ""},
		{"an event that must not happen", "bob,carol init\nexpect bob never 2s event message &\nlab sleep 1s\ncarol msg hi\nwait", "1.5s bob 1 unasked", ""},
		{"a rule", "expect 1 of all within 2s event message", "2s bob 1 unasked", cause + "at 2.00 s" + unasked},
		{"a violation", "invariant at most 1 of all event joined\nbob,carol init", "0.5s bob 1 unasked", "fault   " + dropped + "since 0.50 s" + unasked},
		{"a failed command's answer", fails + "\nexpect bob output = x", "2s bob 1 unasked", cause + "at 2.00 s" + unasked},
		{"a retry after the drop", "bob sleep 1s\nretry alice within 2s fail", "1.5s bob 1 unasked", cause + "at 1.50 s" + unasked},
		{"a stranger's packet", "alice within 2s sleep 1h", "2s bob 1 unasked", "fault   " + dropped + "since 2.00 s" + unasked},
		{"an answer", "alice within 2s sleep 1h", "2s bob 1 ended", cause + "at 2.00 s" + ended + idle},
		{"a mapping that has ended unnoticed", "bob fail", "0.5s bob 1 ended", "fault   " + dropped + "since 0.50 s" + ended},
		{"a member", "alice init", "", member},
		{"a member, all the same", "? all init\n" + waits, "", member},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			packets := strings.FieldsFunc(tt.packets, func(r rune) bool { return r == ',' })
			r, _ := runRouted(t, 1, "peers alice bob carol\nbehind home alice\nlab sleep 1s\n"+tt.steps, packets...)
			failed := r.Failures()
			if len(failed) == 0 {
				t.Fatal("no step has failed")
			}
			last := failed[len(failed)-1]
			lines := slices.DeleteFunc(last.Explanation.Lines(), func(l string) bool { return !strings.Contains(l, "router") || strings.Contains(l, " forget, at") })
			if got := strings.Join(lines, "\n"); got != tt.want {
				t.Errorf("%s:\ngot  %q\nwant %q", last.Text, got, tt.want)
			}
		})
	}
}
