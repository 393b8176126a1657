package chaos

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/testkit/property"
)

func anyone(Kind, string) bool { return true }

// draw returns the faults of a whole run without events.
func draw(seed uint64, s Settings, aim string, possible func(Kind, string) bool) (all []Fault) {
	free := map[Kind][]string{}
	for _, k := range All {
		free[k] = slices.DeleteFunc(slices.Clone(s.Peers), func(name string) bool { return !possible(k, name) })
	}
	if s.Named == nil && !s.Cloud && !slices.Equal(s.Kinds, Usual) {
		s.Named = s.Kinds
	}
	if s.Took == nil {
		s.Took = func(string, Phase) time.Duration { return time.Second }
	}
	g := New(rand.New(rand.NewPCG(seed, 0)), s)
	for at := g.Pause(0); at < s.Length-time.Millisecond && len(all) < 300; at += g.Pause(at) + 1 {
		all = append(all, g.Draw(at, aim, free, func(...Fault) bool { return true })...)
	}
	return all
}

func names(n int) (peers []string) {
	for i := range n {
		peers = append(peers, fmt.Sprint("p", i))
	}
	return peers
}

// TestLimits checks that faults keep to their settings, and that the network accepts them.
func TestLimits(t *testing.T) {
	t.Parallel()
	property.Check(t, func(t *rapid.T) {
		times := rapid.SampledFrom([]time.Duration{0, 10 * time.Millisecond, time.Second, time.Hour})
		s := Settings{
			Kinds: rapid.SliceOfNDistinct(rapid.SampledFrom(All), 1, -1, rapid.ID).Draw(t, "kinds"),
			Peers: names(rapid.SampledFrom([]int{3, 4, 5, 120}).Draw(t, "peers")), Length: times.Draw(t, "length") + 10*time.Millisecond,
			Every: times.Draw(t, "every"), Longest: times.Draw(t, "longest"), Real: rapid.Bool().Draw(t, "real"),
			Cloud: rapid.Bool().Draw(t, "cloud"),
		}
		faults := draw(rapid.Uint64().Draw(t, "seed"), s, "", func(k Kind, peer string) bool { return k.OfNetwork() || peer != "p1" })
		if len(faults) == 0 {
			t.Fatal("there is no fault")
		}
		for _, f := range faults {
			kind := f.Kind
			if f.Moves {
				kind = Move
			}
			if !slices.Contains(s.Kinds, kind) || slices.Contains(f.Peers, "p1") || len(f.Peers) > maxNamedPeers {
				t.Fatalf("%s is not allowed", f)
			}
			length := max(f.For, f.Rule.Delay)
			if f.Kind == DNS || f.Kind == Handshake { // an answer hangs only while the fault lasts
				length = f.For
			}
			if (f.For > 0) == (f.Kind == Router || f.Kind == Reset) || f.At+f.For > s.Length || s.Longest > 0 && length > s.Longest {
				t.Fatalf("%s at %s lasts %s", f, f.At, f.For)
			}
			if _, err := network.CheckFault(f.Rule); f.Kind.OfNetwork() && err != nil {
				t.Fatalf("%s: %v", f, err)
			}
		}
	})
}

// TestVariety checks that a search has all that bugs are known to need.
func TestVariety(t *testing.T) {
	t.Parallel()
	var all []Fault
	quiet := false
	for seed := range uint64(200) {
		until := time.Duration(0)
		for _, f := range draw(seed, Settings{Kinds: Usual, Peers: names(5), Length: 30 * time.Second}, "", anyone) {
			all, quiet, until = append(all, f), quiet || f.At > until+3*time.Second, max(until, f.At+f.For)
		}
	}
	for what, is := range map[string]func(Fault) bool{
		"a restart at once":     func(f Fault) bool { return f.Kind == Kill && f.For < 10*time.Millisecond },
		"a kill of all":         func(f Fault) bool { return f.Kind == Kill && len(f.Peers) == 5 },
		"a stop of several":     func(f Fault) bool { return f.Kind == Stop && len(f.Peers) > 1 },
		"an early interruption": func(f Fault) bool { return f.Into == Starting && f.After < time.Millisecond },
		"a late interruption":   func(f Fault) bool { return f.Into == Stopping && f.After > 500*time.Millisecond },
		"a long freeze":         func(f Fault) bool { return f.Kind == Freeze && f.For > 10*time.Second },
		"a latency of seconds":  func(f Fault) bool { return f.Rule.Delay > 5*time.Second },
		"messages that race":    func(f Fault) bool { return f.Rule.Jitter > 0 && f.Rule.Groups == nil },
		"a few late messages":   func(f Fault) bool { return f.Rule.Delay > 5*time.Second && f.Rule.Percent == 10 },
		"a one-way partition":   func(f Fault) bool { return f.Kind == Partition && f.Rule.OneWay },
		"a link that is broken": func(f Fault) bool { return f.Kind == Partition && f.Rule.Groups[1][0] != network.Others },
		"a quiet spell":         func(Fault) bool { return quiet },
	} {
		if !slices.ContainsFunc(all, is) {
			t.Errorf("%d faults lack %s", len(all), what)
		}
	}
}

// TestNamedKindIsNotRare checks that a quarter of the seeds have many stops with "usual",
// and half of them with "usual,stop".
func TestNamedKindIsNotRare(t *testing.T) {
	t.Parallel()
	seedsWithStops := func(named ...Kind) (n int) {
		for seed := range uint64(1000) {
			if g := New(rand.New(rand.NewPCG(seed, 0)), Settings{Kinds: Usual, Named: named}); g.style.Weights[Stop] == kindWeights[Stop] {
				n++
			}
		}
		return n
	}
	if usual, named := seedsWithStops(), seedsWithStops(Stop); usual < 200 || usual > 300 || named < 450 || named > 550 {
		t.Errorf("of 1000 seeds, %d have many stops, and %d if the kind is named; want about 250 and 500", usual, named)
	}
}

func TestNamedKindsGetEqualShares(t *testing.T) {
	t.Parallel()
	s := Settings{Kinds: []Kind{Loss, Reset, Clock}, Peers: []string{"a", "b", "c"}, Length: 30 * time.Second}
	s.Named = s.Kinds
	count, total := map[Kind]int{}, 0
	for seed := range uint64(500) {
		g := New(rand.New(rand.NewPCG(seed, 0)), s)
		for range 10 {
			kind, _ := g.pickKind(func(k Kind) bool { return slices.Contains(s.Kinds, k) })
			count[kind]++
			total++
		}
	}
	for _, kind := range []Kind{Loss, Reset, Clock} {
		if percent := 100 * count[kind] / total; percent < 28 || percent > 38 {
			t.Errorf("%s: got %d%% of the faults, want a third", kind, percent)
		}
	}
}

// TestRealPeersKnowAllFaults checks that real machines get no latency for a share. Their peers may be older.
func TestRealPeersKnowAllFaults(t *testing.T) {
	t.Parallel()
	for seed := range uint64(50) {
		for _, f := range draw(seed, Settings{Kinds: []Kind{Latency}, Peers: names(3), Length: time.Minute, Real: true}, "", anyone) {
			if f.Rule.Percent > 0 {
				t.Fatalf("seed %d has drawn %s", seed, f)
			}
		}
	}
}

// TestReal checks that a single run on real machines mostly has both kills and an unreachable peer.
func TestReal(t *testing.T) {
	t.Parallel()
	complete := 0
	for seed := range uint64(100) {
		all := draw(seed, Settings{Kinds: Usual, Peers: names(3), Length: 30 * time.Second, Real: true}, "", anyone)
		has := func(k Kind) bool { return slices.ContainsFunc(all, func(f Fault) bool { return f.Kind == k }) }
		if has(Kill) && has(Partition) {
			complete++
		}
	}
	if complete < 85 {
		t.Errorf("%d of 100 runs have a kill and a partition, want at least 85", complete)
	}
}

func TestAimed(t *testing.T) {
	t.Parallel()
	for seed := range uint64(20) {
		for _, f := range draw(seed, Settings{Kinds: Usual, Peers: names(5), Length: time.Minute, Aimed: true}, "p3", anyone) {
			only := func(peers []string) bool { return slices.Equal(peers, []string{"p3"}) }
			if !only(f.Peers) && !slices.ContainsFunc(f.Rule.Groups, only) {
				t.Fatalf("%s does not hit p3 alone", f)
			}
		}
	}
}

// TestRareEvents checks that a flood of one event does not take the faults away from a rare one.
func TestRareEvents(t *testing.T) {
	t.Parallel()
	g := New(rand.New(rand.NewPCG(1, 0)), Settings{Kinds: Usual, Peers: names(3)})
	followed := map[string]int{}
	for now := time.Duration(0); now < 1000*time.Second; now += 10 * time.Millisecond {
		e := Event{Peer: "p0", Kind: "heartbeat"}
		if now%(10*time.Second) == 0 {
			e.Kind = "elected"
		}
		if _, ok := g.Follows(now, e); ok {
			followed[e.Kind]++
		}
	}
	if followed["elected"] < 30 || followed["heartbeat"] > 1500 {
		t.Errorf("faults followed %v, want a good part of 100 elections, and few of 100,000 heartbeats", followed)
	}
}

// TestRing checks that each peer of a ring sees a majority, and no two see the same one.
func TestRing(t *testing.T) {
	t.Parallel()
	for _, peers := range [][]string{names(4), names(5), names(7), names(9)} {
		seen := map[string]bool{}
		for _, from := range peers {
			near := slices.DeleteFunc(slices.Clone(peers), func(to string) bool {
				return slices.ContainsFunc(majorityRing(peers), func(sides [][]string) bool { return (&network.Fault{Groups: sides}).Crosses(from, to) })
			})
			if key := fmt.Sprint(near); len(near) <= len(peers)/2 || seen[key] {
				t.Errorf("of %d peers, %s sees %v", len(peers), from, near)
			} else {
				seen[key] = true
			}
		}
	}
}
