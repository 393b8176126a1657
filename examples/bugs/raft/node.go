package main

import (
	"math/rand/v2"
	"slices"
	"time"
)

const (
	tickInterval   = 50 * time.Millisecond
	heartbeatTicks = 2
	electionTicks  = 6 // and up to twice that
	retryTicks     = 5
	batchSize      = 8  // entries per message
	snapshotEvery  = 50 // entries

	nobody = -1 // in place of the number of a node
)

type role int

const (
	follower role = iota
	candidate
	leader
)

// Host connects a node to the world. Save returns when the record is durable.
type Host interface {
	Send(to int, m Message)
	Save(Record)
	Elected(term int)
}

// Node is the protocol at one peer. It does no I/O, and is not safe for concurrent use.
type Node struct {
	host    Host
	mistake string
	self, n int // the number of this node, and how many there are

	term, vote int
	starts     int // how often the node has started, so that it never reuses a Seq
	snap       State
	log        []Entry // after snap.Index
	saved      int     // the log is durable up to here
	state      State   // its Index is the commit index

	role    role
	leader  int
	ticks   int
	timeout int   // ticks until the next election
	votes   []int // at a candidate: its voters

	// Only a leader adds to these.
	next, match []int // for each node, Raft's nextIndex and matchIndex
	sent, heard []int // for each node, the last index sent, and the last round acknowledged
	round       int   // grows with each read
	reads       []read
	waiting     map[int]Op // writes by their index

	seq   int // of the latest call
	calls []*call
}

// newNode starts the node self of n from its records.
func newNode(host Host, mistake string, self, n int, records []Record) *Node {
	r := &Node{host: host, mistake: mistake, self: self, n: n, vote: nobody, leader: nobody, waiting: map[int]Op{}}
	r.next, r.match, r.sent, r.heard = make([]int, n), make([]int, n), make([]int, n), make([]int, n)
	r.snap = State{Data: map[string]string{}, Sessions: make([]Session, n)}
	for _, rec := range records {
		r.term, r.vote, r.starts = rec.Term, rec.Vote, rec.Starts
		if rec.Snapshot != nil {
			r.snap, r.log = *rec.Snapshot, nil
		}
		keep := rec.After
		if r.mistake == "cut-not-saved" {
			keep = min(r.last(), keep+len(rec.Entries))
		}
		r.log = append(r.log[:keep-r.snap.Index], rec.Entries[keep-rec.After:]...)
	}
	if r.mistake == "vote-not-saved" {
		r.vote = nobody
	}
	r.state = r.snap.clone()
	r.starts++
	r.seq, r.saved = r.starts*1_000_000, r.last()
	r.save()
	r.resetTimeout()
	return r
}

// Tick advances the timers.
func (r *Node) Tick() {
	if r.saved < r.last() {
		r.save()
	}
	r.ticks++
	r.timeout--
	due := r.role != leader && r.timeout <= 0
	if r.mistake == "one-election" {
		due = due && r.role == follower
	}
	if due {
		r.term, r.vote, r.role, r.leader, r.votes = r.term+1, r.self, candidate, nobody, []int{r.self}
		r.save()
		r.resetTimeout()
	}
	if due || r.ticks%heartbeatTicks == 0 {
		r.broadcast()
	}
	for _, c := range slices.Clone(r.calls) {
		c.age++
		if c.age%retryTicks == 0 {
			r.send(r.leader, Message{Kind: "request", Op: c.Op})
		}
	}
}

// Receive handles a message.
func (r *Node) Receive(from int, m Message) {
	switch m.Kind {
	case "request":
		r.request(m.Op)
		return
	case "done":
		if i := slices.IndexFunc(r.calls, func(c *call) bool { return c.Seq == m.Op.Seq }); i >= 0 {
			r.calls[i].done(m.Op.Value)
			r.calls = slices.Delete(r.calls, i, i+1)
		}
		return
	}
	if m.Term > r.term {
		if r.role == leader {
			r.resetTimeout()
		}
		r.term, r.vote, r.role, r.leader, r.reads = m.Term, nobody, follower, nobody, nil
		r.save()
	}
	stale := m.Term < r.term
	if r.mistake == "stale-ack" {
		stale = stale && (m.Kind != "ack" || r.role != leader)
	}
	switch ofLeader := m.Kind == "append" || m.Kind == "snapshot"; {
	case stale && (ofLeader || m.Kind == "ask"):
		r.send(from, Message{Kind: "refuse", Index: r.last()})
	case stale:
	case ofLeader:
		r.role, r.leader = follower, from
		r.resetTimeout()
		if m.Snapshot != nil {
			r.installSnapshot(from, m)
		} else {
			r.appendEntries(from, m)
		}
	case m.Kind == "ask":
		r.answerCandidate(from, m)
	case m.Kind == "vote" && r.role == candidate:
		r.countVote(from)
	case m.Kind == "refuse" && r.role == leader && m.Index+1 < r.next[from]:
		r.next[from] = m.Index + 1
		r.replicate(from)
	case m.Kind == "ack" && r.role == leader:
		r.acknowledged(from, m)
	}
}

func (r *Node) send(to int, m Message) {
	m.Term = r.term
	if to == r.self {
		r.Receive(to, m)
	} else if to != nobody {
		r.host.Send(to, m)
	}
}

// broadcast sends the entries of a leader, or a candidate's requests for votes.
func (r *Node) broadcast() {
	for to := range r.n {
		if r.role == leader && to != r.self {
			r.replicate(to)
		} else if r.role == candidate && !slices.Contains(r.votes, to) {
			r.send(to, Message{Kind: "ask", Index: r.last(), LogTerm: r.termAt(r.last())})
		}
	}
}

func (r *Node) resetTimeout() { r.timeout = electionTicks + rand.IntN(electionTicks+1) }

// answerCandidate grants a vote, if this node still has it and the candidate's log is up to date.
func (r *Node) answerCandidate(from int, m Message) {
	if r.vote != nobody && r.vote != from {
		return
	}
	own := r.termAt(r.last())
	upToDate := m.LogTerm > own || m.LogTerm == own && m.Index >= r.last()
	if r.mistake == "longest-log" {
		upToDate = m.Index >= r.last()
	}
	if upToDate {
		r.vote = from
		r.save()
		r.resetTimeout()
		r.send(from, Message{Kind: "vote"})
	}
}

// countVote makes a candidate the leader when it has a majority.
func (r *Node) countVote(from int) {
	fresh := !slices.Contains(r.votes, from)
	if r.mistake == "vote-twice" {
		fresh = true
	}
	if fresh {
		r.votes = append(r.votes, from)
	}
	if len(r.votes) <= r.n/2 {
		return
	}
	r.role, r.leader = leader, r.self
	r.host.Elected(r.term)
	for i := range r.n {
		r.next[i], r.match[i], r.heard[i] = r.last()+1, 0, 0
	}
	r.propose(Op{})
}
