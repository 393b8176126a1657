package main

import (
	"maps"
	"slices"
	"time"
)

// onPrepare promises to ignore lower ballots, and tells the proposer all that may have been chosen.
func (n *node) onPrepare(_ string, p prepare) answer {
	if p.Ballot < n.promised || time.Now().Before(n.granted) {
		return answer{Promised: n.promised}
	}
	n.promised = p.Ballot
	n.seeBallot(p.Ballot)
	n.resetDeadline()
	save := n.log.Append
	if n.mistake == "promise-not-saved" {
		save = n.log.Buffer
	}
	save(record{Promised: n.promised})
	a := answer{OK: true, Promised: n.promised}
	if p.From <= n.base {
		a.Snapshot = n.copyState()
	}
	if n.mistake == "promise-hides-snapshot" {
		a.Snapshot = nil
	}
	for _, slot := range slices.Sorted(maps.Keys(n.votes)) {
		if slot >= p.From {
			a.Votes = append(a.Votes, n.votes[slot])
		}
	}
	return a
}

// follow reports whether the acceptor follows a leader. Doing so is a promise, even if the prepare was lost.
func (n *node) follow(leader string, ballot int) bool {
	n.seeBallot(ballot)
	if ballot < n.promised {
		return false
	}
	if n.mistake == "accept-keeps-promise" {
		ballot = n.promised
	}
	if ballot > n.promised {
		n.promised = ballot
		n.log.Append(record{Promised: ballot})
	}
	n.leader = leader
	n.resetDeadline()
	return true
}

// onAccept votes for a command.
func (n *node) onAccept(from string, v vote) answer {
	if !n.follow(from, v.Ballot) {
		return answer{Promised: n.promised}
	}
	a := answer{OK: true, Promised: n.promised}
	if n.mistake == "vote-outside-lock" {
		n.mu.Unlock()
		n.mu.Lock()
	}
	if v.Slot > n.base {
		n.votes[v.Slot] = v
		n.log.Append(record{Promised: n.promised, Vote: &v})
	}
	return a
}

// onHeartbeat grants a lease, and learns the chosen slots. Only a vote with the leader's ballot is sure to have
// the chosen command.
func (n *node) onHeartbeat(from string, h heartbeat) answer {
	if !n.follow(from, h.Ballot) {
		return answer{Promised: n.promised}
	}
	n.granted = time.Now().Add(leaseLength)
	for n.state.Applied < h.Commit {
		v, voted := n.votes[n.state.Applied+1]
		chosen := voted && v.Ballot == h.Ballot
		if n.mistake == "commit-ignores-ballot" {
			chosen = voted
		}
		if !chosen {
			n.catchUp(from)
			break
		}
		n.learn(v.Slot, v.Command)
	}
	return answer{OK: true, Promised: n.promised}
}
