package interp

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/network/nat"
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
	nat.Packet
}

func (r *fakeRouters) Reset(_ context.Context, name string, move bool) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.resets = append(r.resets, fmt.Sprint(name, " ", move))
	return nil
}

func (r *fakeRouters) Blocked() []nat.Blocked {
	var l nat.DropLog
	now := time.Since(time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)) // the start of virtual time
	for _, p := range r.packets {
		if p.at <= now {
			l.Add(p.at, p.Packet)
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
		routers.packets = append(routers.packets, timedPassage{at, nat.Packet{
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
	drawn, routers := runRouted(t, 1, head+"lab chaos every 1s for 3m")
	if seen := slices.Compact(slices.Sorted(slices.Values(routers.resets))); !slices.Equal(seen, []string{"bob false", "bob true"}) {
		t.Fatalf("got the resets %q, want that only bob's router forgets and moves", routers.resets)
	}
	plain, again := runRouted(t, 2, head+"faults for 3m\n"+strings.Join(timedFaults(drawn), "\n")+"\nend")
	if !drawn.OK() || !plain.OK() || !slices.Equal(again.resets, routers.resets) {
		t.Errorf("the block gives %q and %v, want %q", again.resets, plain.Failures(), routers.resets)
	}
}

// TestBlockedFlows checks which flows the last failure lists. Each suite begins with a second of sleep.
func TestBlockedFlows(t *testing.T) {
	t.Parallel()
	const fails = "bob within 2s sleep 1h" // from 1 s to 3 s
	flow := func(port, rest string) string {
		return "alice's router dropped UDP for 100.64.0.1:" + port + " from " + rest
	}
	unasked := func(when string) string {
		return flow("1", "bob "+when+", because alice had sent nothing to that address")
	}
	for _, tt := range []struct {
		name, steps, packets string
		want                 []string
	}{
		{"the sender", fails, "2s bob 1 unasked", []string{unasked("at 2.000 s")}},
		{"the receiver", "expect alice within 2s event message", "2s bob 1 unasked", []string{unasked("at 2.000 s")}},
		{"a rule", "expect 1 of all within 2s event message", "2s bob 1 unasked", []string{unasked("at 2.000 s")}},
		{"other peers", fails, "2s carol 1 unasked", nil},
		{"a peer that has passed", "alice,carol within 2s sleep $I", "1.5s bob 1 unasked", nil},
		{"a punched hole", fails, "1.5s bob 1 unasked, 2s bob 1", nil},
		{"the newest last", fails, "0.5s bob 1 unasked, 1s bob 2 ended, 1.5s bob 3 ended, 2s bob 1 unasked", []string{
			flow("3", "bob at 1.500 s, because the mapping had ended"), unasked("between 0.500 s and 2.000 s"),
		}},
		{
			"only those before a violation", "invariant at most 1 of all event joined\nbob,carol init\nlab sleep 2s",
			"0.5s bob 1 unasked, 2s bob 1 unasked, 2s bob 2 ended", []string{unasked("since 0.500 s")},
		},
		{"a member", "alice init", "", nil},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			packets := strings.FieldsFunc(tt.packets, func(r rune) bool { return r == ',' })
			r, _ := runRouted(t, 1, "peers alice bob carol\nbehind home alice\nlab sleep 1s\n"+tt.steps, packets...)
			failed := r.Failures()
			if len(failed) == 0 {
				t.Fatal("no step has failed")
			}
			if got := failed[len(failed)-1].Blocked; !slices.Equal(got, tt.want) {
				t.Errorf("got %q, want %q", got, tt.want)
			}
		})
	}
}
