package workload

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/sleep"
	"peerlab.example/peerlab/internal/testcoord/record"
)

// commandSet is the workload Set. In the end, each peer must have all values that a peer has acknowledged
// or returned.
type commandSet struct{ *commandRun }

func (w *commandSet) next(roll, key, value int) *Operation {
	if roll < 25 { // reads are rare, because each returns all values
		return w.read()
	}
	return ask("add", fields{"key": key, "value": value})
}

func (*commandSet) read() *Operation { return askFor[[]int]("", "read", fields{"key": 1}) }

func (w *commandSet) understand(o *Operation) {
	if o.Type() == "read" {
		o.value = new(w.own(o.result))
	}
}

// check repeats the final reads until no value is missing, or the time for recovery is over.
func (w *commandSet) check(ctx context.Context) Result {
	const shortest, longest = 100 * time.Millisecond, 2 * time.Second
	defer w.lab.Calm(ctx)()
	var calm time.Duration // since when the faults have not changed
	for pause := shortest; ; pause = min(2*pause, longest) {
		if w.awaitRepairs(ctx) || calm == 0 {
			calm, pause = w.now(), shortest
		}
		late := w.now() >= calm+w.Recovery
		found, final := w.verdict(w.readAll(ctx), faultsOf(w.lab.Record()))
		if final || late || sleep.For(ctx, min(pause, calm+w.Recovery-w.now())) != nil {
			return found
		}
	}
}

// awaitRepairs waits until the faults that will end have ended. It reports whether it had to wait.
func (w *commandSet) awaitRepairs(ctx context.Context) (waited bool) {
	changing := func() bool {
		if w.lab.Changing(false) {
			return true
		}
		active := slices.DeleteFunc(faultsOf(w.lab.Record()), func(f fault) bool { return f.Over })
		return slices.ContainsFunc(active, timed) || w.lab.Changing(len(active) > 0)
	}
	for changing() && sleep.For(ctx, 250*time.Millisecond) == nil {
		waited = true
	}
	return waited
}

// readAll reads the set at all peers.
func (w *commandSet) readAll(ctx context.Context) (reads []*Operation) {
	var all sync.WaitGroup
	for _, peer := range w.peers {
		o := w.read()
		o.Node, reads = peer, append(reads, o)
		all.Go(func() { w.do(ctx, o) })
	}
	all.Wait()
	return reads
}

// verdict judges one round of final reads. final is false if waiting may change the result.
func (w *commandSet) verdict(reads []*Operation, faults []fault) (found Result, final bool) {
	values := w.follow("value")
	if v, ok := w.denied(values); ok {
		details := []string{v.add.command().String(), fmt.Sprintf("%s returned the value at %s", v.known.Node, at(v.known.End))}
		found = bad("", details, "%q said that it changed nothing, but it did", v.add.line)
		found.Evidence = &record.Evidence{Operations: []record.Operation{v.add.recorded, v.known.recorded}}
		return found, true
	}
	if found, ok := w.unanswered("add"); ok {
		return found, true
	}
	silent, awaited := w.silent(reads, faults)
	if len(silent) == len(reads) {
		return nothing(silent, "no final read succeeded, so there is nothing to judge"), false
	}
	values = slices.DeleteFunc(values, func(v value) bool { return v.known == nil })
	lost := missingIn(reads, values)
	if len(lost) == 0 {
		found = result(Valid, "%s, none lost", command.Counted(len(values), "value"))
	} else {
		found = w.explain(lost, len(values), reads, faults)
	}
	found.Details = append(found.Details, silent...)
	return found, len(lost) == 0 && !awaited
}

// denied returns a value that was read although its command said that it had no effect. A value that the
// first read had may be from an earlier run.
func (w *commandSet) denied(values []value) (value, bool) {
	first := slices.IndexFunc(w.ops, func(o *Operation) bool { return o.Type() == "read" && o.Outcome == OK })
	for _, v := range values {
		if v.add.Outcome == Failed && v.known != nil && v.known != w.ops[first] && v.add.from < v.known.to {
			return v, true
		}
	}
	return value{}, false
}

// silent describes the final reads that failed. awaited is set if such a peer runs and has answered a read
// before, so that it may do so again.
func (w *commandSet) silent(reads []*Operation, faults []fault) (lines []string, awaited bool) {
	for _, o := range reads {
		if o.Outcome == OK {
			continue
		}
		lines = append(lines, "not judged: "+o.command().String())
		down := slices.ContainsFunc(faults, func(f fault) bool { return !f.Over && f.Down == o.Node })
		answered := func(r *Operation) bool { return r.Node == o.Node && r.Type() == "read" && r.Outcome == OK }
		awaited = awaited || !down && slices.ContainsFunc(w.ops, answered)
	}
	return lines, awaited
}

// missingIn returns the values that one of the reads lacks.
func missingIn(reads []*Operation, values []value) (lost []value) {
	values = slices.Clone(values)
	lacking := make([]bool, len(values))
	for _, o := range reads {
		list, ok := got[[]int](o)
		list = slices.Sorted(slices.Values(list))
		for i := range values {
			if _, has := slices.BinarySearch(list, values[i].number); ok && !has {
				lacking[i], values[i].absent = true, o
			}
		}
	}
	for i, v := range values {
		if lacking[i] {
			lost = append(lost, v)
		}
	}
	return lost
}

// lastSeen returns when a read last returned a value, or 0.
func (w *commandSet) lastSeen(number int) (at time.Duration) {
	for _, o := range w.ops {
		if list, ok := got[[]int](o); ok && slices.Contains(list, number) {
			at = max(at, o.Start)
		}
	}
	return at
}

// explain returns the result for values that are missing in the final reads.
func (w *commandSet) explain(lost []value, all int, reads []*Operation, faults []fault) Result {
	s := w.storyOf(lost[0], reads)
	help := fmt.Sprintf("%q at %s still lacked it after %s. If the peers need longer, raise the setting recovery",
		s.absent.line, strings.Join(s.lack, " "), w.Recovery)
	told, since := 0, s.add.Start
	if len(s.have) == 0 { // the faults after its last sight matter
		since = max(since, w.lastSeen(lost[0].number))
	}
	for _, f := range faults {
		const most = 5
		if blocks(f) && !f.Over {
			return nothing(nil, "%d of %d values are missing, but %q may hold them back; end this fault first",
				len(lost), all, f.Text)
		}
		if f.To >= since && told < most {
			s.tell(f.From, "%s", describe(f))
			told++
		}
	}
	ended := func(f fault) bool { return f.Down == s.add.Node && f.From >= s.add.Start }
	if len(s.have) == 0 && s.forgot == "" && slices.ContainsFunc(faults, ended) {
		help = s.add.Node + " ended before the value was safe. Store or pass on a value before you acknowledge it"
	} else if s.forgot != "" {
		help = s.forgot + " removed it. A peer must keep its values when it restarts, and when it merges those of others"
	}
	return s.verdict(help, lost, all)
}
