package invariant

import (
	"maps"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// A history is the list of read and write commands of a run, which is checked for linearizability.
// This file makes sure that its last writes are read. Otherwise, losing them would go unnoticed.

// FinalReads returns a read command for each key with an acknowledged write. It returns none if the
// history is checked with an application's model, which does not say how to read a key.
func (h *History) FinalReads(run *record.Run) (reads []string) {
	keys, argsAfterKey := h.byKey(run), h.lastReadArgs(run)
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		if write, ok := lastWrite(keys[key]); ok {
			call, _ := h.table.Parse(write.Line) // byKey has already parsed it without error
			args := slices.Concat(arguments(call.Args, h.write.Params[:h.keyParams]), argsAfterKey)
			reads = append(reads, strings.Join(append([]string{h.read.Name}, args...), " "))
		}
	}
	return reads
}

// lastReadArgs returns the required arguments that follow the key in the latest read.
func (h *History) lastReadArgs(run *record.Run) []string {
	for _, o := range slices.Backward(run.Operations) {
		if call, err := h.table.Parse(o.Line); err == nil && call != nil && call.Spec == h.read {
			optional := func(p app.Param) bool { return p.Optional }
			return arguments(call.Args, slices.DeleteFunc(slices.Clone(h.read.Params[h.keyParams:]), optional))
		}
	}
	return nil
}

// arguments returns the quoted arguments of some parameters.
func arguments(args app.Args, params []app.Param) (words []string) {
	for _, p := range params {
		words = append(words, phrase.Each(args.All(p.Name), command.Quote)...)
	}
	return words
}

// lastWrite returns the acknowledged write that ended last. It returns false if there is none, or
// if its value is empty, because a read then has no result.
func lastWrite(ops []Operation) (last Operation, ok bool) {
	for _, o := range ops {
		if o.Write && o.Passed() && o.End >= last.End {
			last = o
		}
	}
	return last, last.Value != ""
}

// usersOf returns the peers that have run any of the operations.
func usersOf(run *record.Run, keys map[string][]Operation) []string {
	used := map[string]bool{}
	for _, ops := range keys {
		for _, o := range ops {
			used[o.Peer] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(run.Peers), func(peer string) bool { return !used[peer] })
}

// unreadWarning returns a warning if some key has had no result since its last write, or since the
// last restart of a peer that uses the data.
func (h *History) unreadWarning(run *record.Run) (record.Warning, bool) {
	keys, faults := h.byKey(run), run.Until(run.Duration).Episodes()
	peers := usersOf(run, keys)
	var restarted time.Duration
	for _, e := range faults {
		if e.Over && slices.Contains(peers, e.Down) { // Down names the peer that the fault took down
			restarted = max(restarted, e.To)
		}
	}
	var unread []string
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		write, written := lastWrite(keys[key])
		confirms := func(o Operation) bool {
			return !o.Write && o.Passed() && !o.noResult && o.Start >= max(write.End, restarted)
		}
		if written && !slices.ContainsFunc(keys[key], confirms) {
			unread = append(unread, strings.TrimSpace(h.Reads+" "+phrase.Shorten(key)))
		}
	}
	if unread == nil {
		return record.Warning{}, false
	}
	warning := record.Unconfirmed.At(peers,
		"no read has returned a value since the last write or restart: %s", phrase.JoinFirst(unread, 3, ", "))
	return warning.FailsStrict(record.StrictInconclusive), true
}
