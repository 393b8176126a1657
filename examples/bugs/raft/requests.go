package main

import "slices"

// call is a request of this node that has no answer yet. Its age is in ticks.
type call struct {
	Op
	age  int
	done func(string)
}

// read is a read that waits at the leader until a majority has acknowledged its round.
type read struct {
	Op
	round int
}

// Do begins a request, and repeats it until it is done or cancelled.
func (r *Node) Do(key, value string, done func(string)) (cancel func()) {
	r.seq++
	c := &call{Op: Op{From: r.self, Seq: r.seq, Key: key, Value: value}, done: done}
	r.calls = append(r.calls, c)
	c.Floor = r.calls[0].Seq
	r.send(r.leader, Message{Kind: "request", Op: c.Op})
	return func() { r.calls = slices.DeleteFunc(r.calls, func(o *call) bool { return o == c }) }
}

// request handles a request at the leader. Other nodes drop it.
func (r *Node) request(op Op) {
	switch {
	case r.role != leader:
	case op.Value != "":
		r.waiting[r.last()+1] = op
		r.propose(op)
	default:
		r.round++
		r.reads = append(r.reads, read{op, r.round})
		r.broadcast()
		r.answerReads()
	}
}

// answerReads answers the confirmed reads, once the leader has committed an entry of its own term.
func (r *Node) answerReads() {
	for len(r.reads) > 0 {
		confirmed := r.quorum(r.heard, r.round) >= r.reads[0].round
		if r.mistake == "local-read" {
			confirmed = true
		}
		if !confirmed || r.state.Term != r.term {
			return
		}
		op := r.reads[0].Op
		r.reads = r.reads[1:]
		r.send(op.From, Message{Kind: "done", Op: Op{Seq: op.Seq, Value: r.state.Data[op.Key]}})
	}
}

// apply applies a write at most once.
func (r *Node) apply(op Op) {
	s := &r.state.Sessions[op.From]
	first := op.Seq >= s.Floor && !slices.Contains(s.Done, op.Seq)
	if first {
		r.state.Data[op.Key], s.Floor = op.Value, max(s.Floor, op.Floor)
		s.Done = slices.DeleteFunc(append(slices.Clone(s.Done), op.Seq), func(seq int) bool { return seq < s.Floor })
	}
}
