package main

import (
	"context"
	"slices"
	"time"

	"peerlab.example/peerlab/app"
)

func (n *node) tick(context.Context) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.leading {
		n.sendHeartbeats()
	} else if time.Now().After(n.deadline) {
		n.campaign()
	}
}

// campaign asks all voters to promise a new ballot.
func (n *node) campaign() {
	ballot := (max(n.highest, n.promised)/10+1)*10 + slices.Index(n.voters, n.self) + 1
	n.ballot, n.promises = ballot, map[string]answer{}
	p := prepare{ballot, n.state.Applied + 1}
	own := n.onPrepare(n.self, p) // saves the ballot, so that it is never used again
	if !own.OK {
		n.promises = nil
		return
	}
	app.Emit(n.peer, "candidate", "ballot", ballot)
	n.promises[n.self] = own
	for _, to := range n.voters {
		if to == n.self {
			continue
		}
		ask(n, to, n.prepare, p, never, func(a answer) {
			if !a.OK || n.promises == nil || n.ballot != ballot {
				return
			}
			n.promises[to] = a
			if len(n.promises) >= n.majority() {
				n.lead()
			}
		})
	}
}

// lead proposes the vote with the highest ballot again for each open slot.
func (n *node) lead() {
	best, last := map[int]vote{}, 0
	for _, from := range n.voters {
		n.install(n.promises[from].Snapshot)
		for _, v := range n.promises[from].Votes {
			if v.Ballot > best[v.Slot].Ballot {
				best[v.Slot], last = v, max(last, v.Slot)
			}
		}
	}
	n.leading, n.leader, n.promises, n.leases = true, n.self, nil, map[string]time.Time{}
	n.recovered = max(last, n.state.Applied)
	n.next = n.recovered + 1
	app.Emit(n.peer, "elected", "ballot", n.ballot)
	for slot := n.state.Applied + 1; slot <= n.recovered; slot++ {
		n.propose(slot, best[slot].Command)
	}
	n.sendHeartbeats()
}

// propose asks all voters to accept a command, until a majority has.
func (n *node) propose(slot int, c command) {
	v, accepted := vote{n.ballot, slot, c}, 0
	open := func() bool { return n.leading && n.ballot == v.Ballot && accepted < n.majority() }
	count := func(a answer) {
		if a.OK && open() {
			if accepted++; accepted == n.majority() {
				n.learn(slot, c)
			}
		}
	}
	for _, to := range n.voters {
		ask(n, to, n.accept, v, open, count)
	}
}

// sendHeartbeats renews the leases. Each counts from the request, because its voter may have granted it at once.
func (n *node) sendHeartbeats() {
	h, sent := heartbeat{n.ballot, n.state.Applied}, time.Now()
	for _, to := range n.voters {
		ask(n, to, n.heartbeat, h, never, func(a answer) {
			since := sent
			if n.mistake == "lease-from-reply" {
				since = time.Now()
			}
			until := since.Add(leaseLength - leaseMargin)
			if a.OK && n.leading && n.ballot == h.Ballot && until.After(n.leases[to]) {
				n.leases[to] = until
				n.wake()
			}
		})
	}
}

// leased reports whether a majority has promised to elect nobody else for now.
func (n *node) leased() bool {
	count := 0
	for _, until := range n.leases {
		if time.Now().Before(until) {
			count++
		}
	}
	return count >= n.majority()
}

// seeBallot ends a campaign or a leadership if the ballot is higher.
func (n *node) seeBallot(ballot int) {
	n.highest = max(n.highest, ballot)
	if ballot > n.ballot && (n.leading || n.promises != nil) {
		if n.leading {
			app.Emit(n.peer, "deposed", "ballot", n.ballot)
		}
		n.leading, n.promises = false, nil
		n.resetDeadline()
		n.wake()
	}
}
