package main

import "slices"

func (r *Node) last() int { return r.snap.Index + len(r.log) }

func (r *Node) after(index int) []Entry { return r.log[index-r.snap.Index:] }

// termAt returns -1 for an index that the log lacks.
func (r *Node) termAt(index int) int {
	switch {
	case index == r.snap.Index:
		return r.snap.Term
	case index < r.snap.Index || index > r.last():
		return -1
	}
	return r.after(index - 1)[0].Term
}

// save makes the term, the vote and the log durable.
func (r *Node) save() {
	r.host.Save(Record{r.term, r.vote, r.starts, r.saved, slices.Clone(r.after(r.saved)), nil})
	r.saved = r.last()
}

// compact replaces the log with a snapshot and the entries after it.
func (r *Node) compact(s State, rest []Entry) {
	r.snap, r.log = s, slices.Clone(rest)
	r.host.Save(Record{r.term, r.vote, r.starts, s.Index, slices.Clone(rest), &s})
	r.saved = r.last()
}

func (r *Node) propose(op Op) {
	r.log = append(r.log, Entry{r.term, op})
	r.save()
	r.broadcast()
}

// replicate sends a follower its next entries, or the snapshot if the log no longer has them.
func (r *Node) replicate(to int) {
	prev := min(r.next[to]-1, r.last())
	if prev < r.snap.Index {
		r.sent[to] = r.snap.Index
		r.send(to, Message{Kind: "snapshot", Snapshot: new(r.snap), Round: r.round})
		return
	}
	r.sent[to] = min(prev+batchSize, r.last())
	entries := slices.Clone(r.after(prev)[:r.sent[to]-prev])
	r.send(to, Message{
		Kind: "append", Index: prev, LogTerm: r.termAt(prev), Entries: entries, Commit: r.state.Index, Round: r.round,
	})
}

// appendEntries takes the entries of a leader. It truncates the log only at a conflict.
func (r *Node) appendEntries(from int, m Message) {
	if m.Index < r.snap.Index {
		r.send(from, Message{Kind: "ack", Index: r.snap.Index, Round: m.Round})
		return
	}
	if r.termAt(m.Index) != m.LogTerm { // go back to the end of the log, or by a whole term
		back := min(m.Index-1, r.last())
		for back > r.state.Index && r.termAt(back) == r.termAt(m.Index) {
			back--
		}
		r.send(from, Message{Kind: "refuse", Index: back})
		return
	}
	same, end := m.Index, m.Index+len(m.Entries)
	for same < end && r.termAt(same+1) == m.Entries[same-m.Index].Term {
		same++
	}
	cut := same < end
	if r.mistake == "always-cut" {
		cut = cut || end < r.last()
	}
	if cut {
		r.log, r.saved = append(r.log[:same-r.snap.Index], m.Entries[same-m.Index:]...), min(r.saved, same)
		r.save()
	}
	r.send(from, Message{Kind: "ack", Index: end, Round: m.Round})
	r.commit(min(m.Commit, end))
}

// installSnapshot takes the snapshot of a leader, unless this node has all its entries.
func (r *Node) installSnapshot(from int, m Message) {
	s := *m.Snapshot
	if s.Index > r.state.Index && r.termAt(s.Index) != s.Term {
		r.compact(s, nil)
		r.state = r.snap.clone()
		clear(r.waiting)
	}
	r.send(from, Message{Kind: "ack", Index: s.Index, Round: m.Round})
}

// acknowledged notes the progress of a follower, and commits what a majority has.
func (r *Node) acknowledged(from int, m Message) {
	moved := m.Index >= r.next[from]
	r.match[from] = max(r.match[from], m.Index)
	r.next[from] = max(r.next[from], m.Index+1)
	r.heard[from] = max(r.heard[from], m.Round)
	index := min(r.quorum(r.match, r.last()), r.last())
	safe := index > r.state.Index && r.termAt(index) == r.term
	if r.mistake == "figure-8" {
		safe = index > r.state.Index
	}
	if safe {
		r.commit(index)
	}
	r.answerReads()
	if moved && r.sent[from] < r.last() {
		r.replicate(from)
	}
}

// quorum returns the highest number that a majority has reached.
func (r *Node) quorum(of []int, own int) int {
	all := slices.Clone(of)
	all[r.self] = own
	slices.Sort(all)
	return all[(r.n-1)/2]
}

// commit applies the entries up to an index, and answers their requests.
func (r *Node) commit(index int) {
	for s := &r.state; s.Index < min(index, r.last()); {
		e := r.after(s.Index)[0]
		s.Index, s.Term = s.Index+1, e.Term
		if e.Value != "" {
			r.apply(e.Op)
		}
		op, waits := r.waiting[s.Index]
		delete(r.waiting, s.Index)
		done := waits && op == e.Op
		if r.mistake == "index-reused" {
			done = waits
		}
		if done {
			r.send(op.From, Message{Kind: "done", Op: Op{Seq: op.Seq}})
		}
		if s.Index-r.snap.Index >= snapshotEvery {
			r.compact(s.clone(), r.after(s.Index))
		}
	}
}
