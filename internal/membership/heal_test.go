package membership

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/testkit/need"
	membershipv1 "peerlab.example/peerlab/proto/peerlab/membership/v1"
)

func TestSeedRetries(t *testing.T) {
	t.Parallel()
	inLab(t, "lan", func(t *testing.T, l *lab) {
		a := l.start("alice")
		b := l.start("bob", func(c *Config) { c.Seeds = func() []string { return []string{a.Addr()} } })
		l.net.Partition([]string{a.ip}, []string{b.ip})
		if _, err := b.Join(t.Context(), []string{a.Addr()}); err == nil {
			t.Fatal("joined across a partition")
		}
		<-time.After(time.Minute)
		l.net.Heal()
		l.eventually(10*time.Second, func() error { return b.sees(app.Alive, "alice", "bob") })
	})
}

func TestSplitHeals(t *testing.T) {
	t.Parallel()
	for _, profile := range []string{"lan", "local", "fast"} {
		t.Run(profile, func(t *testing.T) {
			t.Parallel()
			inLab(t, profile, func(t *testing.T, l *lab) {
				names := []string{"a", "b", "c", "x", "y", "z"}
				p := l.group(names...)
				var left, right []string
				for i, x := range p {
					if i < 3 {
						left = append(left, x.ip)
					} else {
						right = append(right, x.ip)
					}
				}
				l.net.Partition(left, right)
				start := time.Now()
				for i, x := range p {
					own := names[i/3*3 : i/3*3+3]
					l.eventually(3*time.Minute, func() error { return x.sees(app.Alive, own...) })
				}
				split := time.Since(start)
				<-time.After(time.Minute - min(split, time.Minute))
				l.net.Heal()
				start = time.Now()
				for _, x := range p {
					l.eventually(10*time.Second, func() error { return x.sees(app.Alive, names...) })
				}
				t.Logf("split seen after %s, healed after %s", split, time.Since(start))
				if got := strings.ReplaceAll(p[0].events("x"), "suspected lost", "lost"); !strings.HasPrefix(got, "joined lost recovered") {
					t.Errorf(`events about x at a: got %q, want the prefix "joined lost recovered"`, got)
				}
			})
		})
	}
}

// TestLargeSplitsHeal separates one of 30 nodes, or half of them, for longer than memberlist
// gossips to lost members.
func TestLargeSplitsHeal(t *testing.T) {
	t.Parallel()
	need.Slow(t)
	for _, cut := range []int{1, 15} {
		t.Run(fmt.Sprint(cut), func(t *testing.T) {
			t.Parallel()
			inLab(t, "lan", func(t *testing.T, l *lab) {
				p := l.many(30)
				l.eventually(time.Minute, func() error { return allSee(p) })
				var side []string
				for _, x := range p[:cut] {
					side = append(side, x.ip)
				}
				l.net.Partition(side)
				<-time.After(2 * time.Minute)
				// Peer 29 is never alone. A peer that is alone may still list others as alive,
				// because it probes slowly when its health score is bad.
				if got := p[29].alive(); got != 30-cut {
					t.Errorf("node 29 sees %d live members, want %d", got, 30-cut)
				}
				l.net.Heal()
				start := time.Now()
				l.eventually(20*time.Second, func() error { return allSee(p) })
				heals := uint64(0)
				for _, x := range p {
					heals += x.Stats().Heals
				}
				t.Logf("healed after %s; %d attempts in two minutes", time.Since(start), heals)
			})
		})
	}
}

// TestLeaveDuringSplit checks that a member that left during a split counts as left on the other
// side too, once the split heals. The others stop looking for it.
func TestLeaveDuringSplit(t *testing.T) {
	t.Parallel()
	for _, profile := range []string{"lan", "local", "fast"} {
		t.Run(profile, func(t *testing.T) {
			t.Parallel()
			inLab(t, profile, func(t *testing.T, l *lab) {
				p := l.group("a", "b", "x", "y", "z")
				gone := p[0].Addr()
				l.net.Partition([]string{p[0].ip, p[1].ip}, []string{p[2].ip, p[3].ip, p[4].ip})
				for _, x := range p[2:] {
					l.eventually(3*time.Minute, func() error { return x.sees(app.Lost, "a", "b") })
				}
				if err := p[0].Leave(t.Context()); err != nil {
					t.Fatal(err)
				}
				if err := p[0].Close(); err != nil {
					t.Fatal(err)
				}
				l.eventually(time.Minute, func() error { return p[1].sees(app.Left, "a") })
				l.net.Heal()
				for _, x := range p[1:] {
					l.eventually(20*time.Second, func() error { return x.sees(app.Left, "a") })
					if targets, _ := x.view.missingAddrs(nil); slices.Contains(targets, gone) {
						t.Errorf("a member still looks for %v, which includes the member that left", targets)
					}
				}
			})
		})
	}
}

// TestLeaveIsRelayed checks that a peer gossips a new leave message from a full sync. Without that,
// others would learn it only from their own full syncs, up to half a minute later.
func TestLeaveIsRelayed(t *testing.T) {
	t.Parallel()
	inLab(t, "lan", func(t *testing.T, l *lab) {
		p := l.group("a", "x", "y", "z")
		if err := p[0].Close(); err != nil {
			t.Fatal(err)
		}
		for _, x := range p[1:] {
			l.eventually(time.Minute, func() error { return x.sees(app.Lost, "a") })
		}
		state, err := proto.Marshal(&membershipv1.Sync{Goodbyes: []*membershipv1.Leave{
			{Id: p[0].id, Secret: p[0].secret}, {Id: p[2].id, Secret: p[0].secret}, {Id: p[2].id},
		}})
		if err != nil {
			t.Fatal(err)
		}
		p[1].receivedSyncLeaves(state)
		for _, x := range p[1:] {
			l.eventually(3*time.Second, func() error { return x.sees(app.Left, "a") })
			l.eventually(0, func() error { return x.sees(app.Alive, "x", "y", "z") })
		}
	})
}

// TestLeaveBeforeJoin checks that a leave message may arrive before the news that the member has
// joined.
func TestLeaveBeforeJoin(t *testing.T) {
	t.Parallel()
	inLab(t, "lan", func(t *testing.T, l *lab) {
		p := l.group("alice", "bob")
		late := l.start("late")
		b, err := proto.Marshal(&membershipv1.Gossip{Origin: late.id, What: &membershipv1.Gossip_Leave{
			Leave: &membershipv1.Leave{Id: late.id, Secret: late.secret},
		}})
		if err != nil {
			t.Fatal(err)
		}
		p[0].queue.put(func() { p[0].receivedBroadcast(b) })
		<-time.After(time.Second)
		late.join(p[1])
		l.eventually(5*time.Second, func() error { return p[0].reported("late", "joined left") })
	})
}
