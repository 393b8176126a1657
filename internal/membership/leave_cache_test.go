package membership

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/testkit/need"
	membershipv1 "peerlab.example/peerlab/proto/peerlab/membership/v1"
)

// quit leaves gracefully and closes the peer.
func (p *peer) quit() {
	_ = p.Leave(p.lab.t.Context()) // members that leave together may miss each other's leave message
	_ = p.Close()
}

// shortLives runs waves of six jobs that join and soon leave. No job may hear of an earlier wave.
func (l *lab) shortLives(at *peer, waves int) (names []string) {
	l.t.Helper()
	for range waves {
		earlier := names
		var jobs []*peer
		for range 6 {
			names = append(names, fmt.Sprint("job", len(names)))
			jobs = append(jobs, l.start(names[len(names)-1]))
		}
		var wg sync.WaitGroup
		for _, job := range jobs {
			job.join(at)
			wg.Go(func() {
				<-time.After(200 * time.Millisecond)
				job.quit()
			})
		}
		wg.Wait()
		for _, job := range jobs {
			for _, name := range earlier {
				l.eventually(0, func() error { return job.reported(name, "") })
			}
		}
	}
	return names
}

// invent makes the peer remember that many further leave messages.
func (p *peer) invent(count int) {
	for range count {
		secret := newSecret("10.9.9.9:1", "10.9.9.9:2")
		if _, err := p.leaves.add(&membershipv1.Leave{Id: idOf(secret), Secret: secret}); err != nil {
			p.lab.t.Fatal(err)
		}
	}
}

func TestShortLives(t *testing.T) {
	t.Parallel()
	need.Slow(t)
	for _, profile := range []string{"lan", "local"} {
		t.Run(profile, func(t *testing.T) {
			t.Parallel()
			inLab(t, profile, func(t *testing.T, l *lab) {
				stays := l.start("stays")
				for _, name := range l.shortLives(stays, 25) {
					l.eventually(0, func() error { return stays.reported(name, "joined left") })
				}
				if got := stays.Memberlist().NumMembers(); got != 1 {
					t.Errorf("memberlist lists %d members, want 1", got)
				}
			})
		})
	}
}

// TestOldNews checks that a member that missed a leave message does not bring the leaver back, and
// gets the leave message in its next full sync.
func TestOldNews(t *testing.T) {
	t.Parallel()
	for what, meanwhile := range map[string]func(l *lab, alice *peer) (asked *peer){
		"at a newcomer": func(l *lab, alice *peer) *peer {
			alice.invent(leavesAtJoin - 1)
			newcomer := l.start("newcomer")
			newcomer.join(alice)
			return newcomer
		},
		"after many other leave messages": func(_ *lab, alice *peer) *peer {
			alice.invent(2 * leavesAtJoin)
			return alice
		},
		"after the name was used again": func(l *lab, alice *peer) *peer {
			again := l.start("job")
			again.join(alice)
			again.quit()
			return alice
		},
		"after the view forgot the member": func(l *lab, alice *peer) *peer {
			tuning := alice.Tuning()
			tuning.KeepGone = time.Second
			_, _ = alice.Retune(tuning)
			l.eventually(time.Minute, func() error { return alice.sees(app.Left) })
			return alice
		},
	} {
		t.Run(what, func(t *testing.T) {
			t.Parallel()
			inLab(t, "lan", func(t *testing.T, l *lab) {
				p := l.group("alice", "job")
				alice, job := p[0], p[1]
				// This member does not probe, so it believes for an hour what it has heard.
				sleepy := l.start("sleepy", func(c *Config) { c.Tuning.ProbeInterval = time.Hour })
				sleepy.join(alice)
				l.net.Partition([]string{sleepy.ip})
				l.eventually(time.Minute, func() error { return alice.sees(app.Lost, "sleepy") })
				job.quit()
				<-time.After(time.Minute) // memberlist forgets the job
				asked := meanwhile(l, alice)
				<-time.After(10 * time.Second) // gossip ends
				before := asked.events("job")

				l.net.Heal()
				sleepy.join(asked)
				l.eventually(0, func() error { return sleepy.reported("job", "joined left") })
				<-time.After(time.Minute)
				l.eventually(0, func() error { return asked.reported("job", before) })
			})
		})
	}
}

// TestBroadcastOfAShortLife checks that a broadcast is delivered even if it and the leave message
// overtake the news that their member has joined.
func TestBroadcastOfAShortLife(t *testing.T) {
	t.Parallel()
	inLab(t, "lan", func(t *testing.T, l *lab) {
		alice, job := l.start("alice"), l.start("job")
		for _, g := range []*membershipv1.Gossip{
			{What: &membershipv1.Gossip_Data{Data: &membershipv1.Data{App: "chat", Payload: []byte("done")}}},
			{What: &membershipv1.Gossip_Leave{Leave: &membershipv1.Leave{Id: job.id, Secret: job.secret}}},
		} {
			b, _ := job.encode(g)
			delegate{alice.Peer}.NotifyMsg(b)
		}
		alice.awaitQueue(t.Context())
		job.join(alice)
		l.eventually(0, func() error { return alice.reported("job", "joined left") })
		alice.mu.Lock()
		defer alice.mu.Unlock()
		if got, want := strings.Join(alice.heard, "; "), "chat job done"; got != want {
			t.Errorf("alice heard %q, want %q", got, want)
		}
	})
}

func TestLeaveCacheIsBounded(t *testing.T) {
	t.Parallel()
	inLab(t, "lan", func(t *testing.T, l *lab) {
		p := l.start("alice")
		p.invent(maxLeaveMessages + 1)
		if got := len(p.leaves.latest(2 * maxLeaveMessages)); got != maxLeaveMessages {
			t.Errorf("the node remembers %d leave messages, want %d", got, maxLeaveMessages)
		}
		long := make([]byte, maxSecret+1)
		if _, err := p.leaves.add(&membershipv1.Leave{Id: idOf(long), Secret: long}); err == nil {
			t.Errorf("the node remembers a secret of %d bytes", len(long))
		}
	})
}
