package workload

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/maelstrom"
)

// kafka is Maelstrom's workload of that name. Each key has an append-only log. "send" appends a
// message and returns its offset, "poll" returns the messages from given offsets on, and
// "commit_offsets" stores how far a client has read. In the final phase, new clients read all logs
// from the start. The check looks for messages that are lost, duplicated or out of order.
type kafka struct {
	*nodeRun
	keys     keyPicker
	complete map[string]bool // guarded by mu; the nodes at which the final phase has read all keys to their end
}

// listOffsets is the request for the committed offsets, at which a client continues to read. It
// need never succeed, because Maelstrom sends it only as an optional part of another operation.
const listOffsets = "list_committed_offsets"

// offsets maps keys to offsets in their logs.
type offsets map[string]int

// message is a message in the log of a key.
type message struct{ key, msg string }

// entry is a message with its offset.
type entry struct {
	message
	offset int
}

// entries are the messages that a poll returned, as {key: [[offset, message], …]}.
type entries []entry

func (e *entries) UnmarshalJSON(b []byte) error {
	var logs map[string][][]json.RawMessage
	if err := json.Unmarshal(b, &logs); err != nil {
		return err
	}
	for _, key := range slices.Sorted(maps.Keys(logs)) {
		for _, pair := range logs[key] {
			var offset int
			if len(pair) != 2 || json.Unmarshal(pair[0], &offset) != nil {
				return errors.New("an entry must be an [offset, message] pair")
			}
			*e = append(*e, entry{message{key, maelstrom.Text(pair[1])}, offset})
		}
	}
	return nil
}

// next returns a send or a poll, about equally often. Rarely, or more often if the client has no
// keys to poll, it asks for the committed offsets of up to four keys, and polls these from then on.
func (w *kafka) next(c *client) *operation {
	key := w.keys.pick(w.random)
	switch dice := w.random.IntN(64); {
	case dice == 0 || len(c.offsets) == 0 && dice < 20:
		chosen := []string{strconv.Itoa(key)}
		for range 3 {
			chosen = append(chosen, strconv.Itoa(w.keys.pick(w.random)))
		}
		slices.Sort(chosen)
		return newRequestFor[offsets]("offsets", listOffsets, fields{"keys": slices.Compact(chosen)})
	case dice < 32:
		return newRequestFor[entries]("msgs", "poll", nil)
	}
	return newRequestFor[int]("offset", "send", fields{"key": strconv.Itoa(key), "msg": w.keys.write(key)})
}

// perform sends a request, and updates the client's position in each log. After a poll that
// returned messages, it also commits their offsets. The answer to each type of request has its own
// Go type, by which answerValue tells them apart.
func (w *kafka) perform(c *client, o *operation) {
	if o.Type == "poll" {
		o.request["offsets"] = maps.Clone(c.offsets)
	}
	c.call(o)
	// Only the answer to listOffsets has this type. The client switches to the keys that it has
	// asked about. It reads new ones from their committed offsets, and keeps its position in the
	// others.
	if committed, ok := answerValue[offsets](o); ok {
		old := c.offsets
		c.offsets = offsets{}
		for _, key := range o.request["keys"].([]string) {
			c.offsets[key] = max(0, committed[key]) // -1 may mean that there is no commit
			if at, ok := old[key]; ok {
				c.offsets[key] = at
			}
		}
	}
	polled, _ := answerValue[entries](o)
	top := offsets{}
	for _, e := range polled {
		top[e.key] = max(top[e.key], e.offset)
		c.offsets[e.key] = max(c.offsets[e.key], e.offset+1)
	}
	if len(top) == 0 {
		return
	}
	commit := newRequest("commit_offsets", fields{"offsets": top})
	if c.call(commit); !commit.Passed() {
		o.Err = "commit_offsets: " + commit.Err
		o.commitFailed = !commit.refusedWith(maelstrom.PreconditionFailed) // another client may be ahead
	}
}

// final reads all keys from the beginning with a new client.
func (w *kafka) final(ctx context.Context, c *client) {
	c.renew()
	highest := offsets{}
	for _, o := range w.beforeFinalRound {
		for _, e := range entriesOf(o) {
			highest[e.key] = max(highest[e.key], e.offset)
			c.offsets[e.key] = 0
		}
	}
	left := func() (n int) {
		for key, top := range highest {
			n += max(0, top+1-c.offsets[key])
		}
		return n
	}
	for end := time.Now().Add(10 * time.Second); time.Now().Before(end) && ctx.Err() == nil; {
		before := left()
		position := c.offsets // the same map, which the poll updates
		c.do(newRequestFor[entries]("msgs", "poll", nil))
		c.offsets = position // keep the position even if a timeout has renewed the client
		switch left() {
		case 0:
			w.mu.Lock()
			w.complete[c.node] = true
			w.mu.Unlock()
			return
		case before: // no progress
			_ = sleep.For(ctx, 200*time.Millisecond) // the loop ends with ctx
		}
	}
}

// converged reports whether the final phase has read all logs to their end at some node or, in a
// strict suite, at each node that must answer.
func (w *kafka) converged() bool {
	if len(w.complete) == 0 {
		return false
	}
	complete := slices.Collect(maps.Keys(w.complete))
	return !w.Strict || len(w.mustShowFinalWrite(complete)) == 0
}

// noteBehind notes the nodes at which the final polls did not get all messages.
func (w *kafka) noteBehind() {
	const text = "the final polls did not get all messages from %s; raise the \"recovery\" setting"
	complete := slices.Collect(maps.Keys(w.complete))
	unread := phrase.Without(w.Peers, complete)
	// These are the unread nodes without an excuse. The last sends stand for the final write.
	behind := w.mustShowFinalWrite(complete)
	// A node is not to blame for lag if it was reported as silent, or if no client polled it.
	mayBlameLag := w.strictWarnings == nil && len(w.clients) >= len(w.Peers)
	switch {
	case len(unread) == 0:
	case w.maelstromMode:
		w.addWarning(record.Unconfirmed, unread, text, strings.Join(unread, " "))
	case len(behind) > 0 && mayBlameLag:
		w.warnStrict(replicaBehind, record.Unconfirmed.At(behind, text, strings.Join(behind, " ")))
	default:
		w.noteUnread(unread)
	}
}

// sentBy returns the message of a send.
func sentBy(o *operation) message {
	return message{fmt.Sprint(o.request["key"]), fmt.Sprint(o.request["msg"])}
}

// entriesOf returns the messages whose offset is in the answer to a send or a poll.
func entriesOf(o *operation) entries {
	if offset, ok := answerValue[int](o); ok {
		return entries{{sentBy(o), offset}}
	}
	polled, _ := answerValue[entries](o)
	return polled
}

// mistakes has examples of each kind of mistake.
type mistakes map[string][]mistake

// mistake is an operation that shows something wrong.
type mistake struct {
	*operation
	text string
}

// advice says what to change for each kind of mistake. Those that cause others come first.
var advice = []struct {
	kind    string
	failure record.FailureKind
	help    string
}{
	{"one offset for two messages", wrongLog,
		"serialize the appends to each log through one node, or append with compare-and-set"},
	{"one message at two offsets", wrongLog, "append a message only once, even if you retry a request to another node"},
	{"a message that was not sent", deniedWrite, "reject a message only if it is not in the log"},
	{"nonmonotonic polls", wrongLog, "return only messages from the given offset on, in the order of their offsets"},
	{"polls that skip messages", wrongLog,
		"return all messages from the given offset on, and stop at the first gap"},
	{"nonmonotonic sends", wrongLog, "assign strictly increasing offsets"},
	{"final polls that timed out", noAnswer,
		"answer a poll of all keys from offset 0 within the timeout of " + clientTimeout.String() +
			". Read the keys concurrently, or return only the first messages of each"},
	{"final polls that failed", noAnswer, "answer a poll of all keys from offset 0, also for a new client"},
	{"all commits failed", noAnswer, "answer commit_offsets with commit_offsets_ok, and no other fields"},
	{"lost messages", lostValues, "return all messages from the given offset on"},
	{"unseen messages", lostValues, "acknowledge a message only once all nodes can read it"},
}

func (m mistakes) add(o *operation, kind, format string, args ...any) {
	m[kind] = append(m[kind], mistake{o, fmt.Sprintf(format, args...)})
}

func (w *kafka) check() record.Verdict {
	found, sent := mistakes{}, map[message]*operation{}
	for _, o := range w.ops {
		if o.Type == "send" {
			sent[sentBy(o)] = o
		}
	}
	logs := w.checkMessages(found, sent)
	w.checkOrder(found, logs)
	w.checkFinalPolls(found)
	w.checkCommits(found)
	if len(found) == 0 {
		w.noteBehind()
		return record.CheckPassed.Verdict("%d messages, none lost or out of order", len(sent))
	}
	var kinds, details []string
	var shown []*operation
	var failure record.FailureKind
	help := ""
	for _, a := range advice {
		if examples := found[a.kind]; len(examples) > 0 {
			kinds = append(kinds, fmt.Sprintf("%s (%d)", a.kind, len(examples)))
			details = append(details, a.kind+": "+examples[0].text)
			failure, help = cmp.Or(failure, a.failure), cmp.Or(help, a.help)
			shown = append(shown, examples[0].operation)
		}
	}
	return withEvidence(failedVerdict(failure, help, details, "%s", strings.Join(kinds, ", ")), shown...)
}

// checkFinalPolls blames missing messages on the final polls if these got no answer.
func (w *kafka) checkFinalPolls(found mistakes) {
	const lost, unseen = "lost messages", "unseen messages"
	if len(w.complete) > 0 || len(found[lost])+len(found[unseen]) == 0 {
		return
	}
	for _, o := range w.finalRound() {
		if o.Passed() {
			continue
		}
		kind := "final polls that failed"
		if o.refusal != nil && timedOut(o.refusal) {
			kind = "final polls that timed out"
		}
		found.add(o, kind, "%s at %s: %v", o.Peer, formatTime(o.Start), o.Err)
		delete(found, lost)
		delete(found, unseen)
	}
}

// checkCommits reports a mistake if all commits have failed. Maelstrom does not count a poll whose
// commit fails.
func (w *kafka) checkCommits(found mistakes) {
	var failed []mistake
	for _, o := range w.ops {
		if polled, _ := answerValue[entries](o); len(polled) == 0 {
			continue
		}
		if o.Err == "" {
			return
		}
		failed = append(failed, mistake{o, fmt.Sprintf("%s at %s: %s", o.Peer, formatTime(o.Start), o.Err)})
	}
	if len(failed) > 0 {
		found["all commits failed"] = failed
	}
}

// checkMessages finds messages that were lost, or are in several places, or were read although
// sending them had failed. It returns the messages of each key by their offsets.
func (w *kafka) checkMessages(found mistakes, sent map[message]*operation) map[string]map[int]string {
	logs := map[string]map[int]string{}
	offsetOf := map[message]int{}
	polled := map[message]bool{}
	highestPolled := offsets{}
	for _, o := range w.ops {
		for _, e := range entriesOf(o) {
			if logs[e.key] == nil {
				logs[e.key] = map[int]string{}
			}
			if old, ok := logs[e.key][e.offset]; ok && old != e.msg {
				found.add(o, "one offset for two messages", "offset %d of key %s has %s and, at %s, %s",
					e.offset, e.key, old, o.Peer, e.msg)
			}
			if old, ok := offsetOf[e.message]; ok && old != e.offset {
				found.add(o, "one message at two offsets", "message %s of key %s is at the offsets %d and, at %s, %d",
					e.msg, e.key, old, o.Peer, e.offset)
			}
			logs[e.key][e.offset], offsetOf[e.message] = e.msg, e.offset
			if o.Type == "send" {
				continue
			}
			polled[e.message] = true
			highestPolled[e.key] = max(highestPolled[e.key], e.offset)
			if s := sent[e.message]; s == nil {
				w.wire.WarnUndetected("%s returns %v",
					o.Peer, maelstrom.SuchAs("messages that were never sent", e.msg))
			} else if s.Outcome == record.OutcomeFailed {
				found.add(o, "a message that was not sent", "%s returned message %s of key %s at %s",
					o.Peer, e.msg, e.key, formatTime(o.Start))
			}
		}
	}
	for _, o := range w.ops {
		for _, e := range entriesOf(o) {
			if polled[e.message] {
				continue
			}
			kind := "lost messages"
			if e.offset > highestPolled[e.key] { // no poll got this far, so none skipped it
				kind = "unseen messages"
			}
			found.add(o, kind, "%s assigned message %s of key %s offset %d at %s, but no poll returned it",
				o.Peer, e.msg, e.key, e.offset, formatTime(o.End))
		}
	}
	return logs
}

// checkOrder finds clients whose polls or sends go back or skip messages.
func (w *kafka) checkOrder(found mistakes, logs map[string]map[int]string) {
	known := map[string][]int{} // the offsets of each key, because there may be gaps
	for key, log := range logs {
		known[key] = slices.Sorted(maps.Keys(log))
	}
	type position struct {
		process   int
		what, key string
	}
	last := map[position]int{}
	ops := slices.SortedFunc(slices.Values(w.ops), func(a, b *operation) int { return cmp.Compare(a.endSeq, b.endSeq) })
	for _, o := range ops {
		// Only listOffsets has the field "keys". The client polls just these keys from now on.
		if keys, ok := o.request["keys"].([]string); ok && o.Outcome != record.OutcomeFailed {
			maps.DeleteFunc(last, func(p position, _ int) bool {
				return p.process == o.process && p.what == "poll" && !slices.Contains(keys, p.key)
			})
		}
		for _, e := range entriesOf(o) {
			p := position{o.process, o.Type, e.key}
			old, ok := last[p]
			last[p] = e.offset
			from, _ := slices.BinarySearch(known[e.key], old)
			to, _ := slices.BinarySearch(known[e.key], e.offset)
			switch skipped := to - from - 1; {
			case !ok:
			case skipped < 0 && o.Type == "send":
				found.add(o, "nonmonotonic sends", "%s assigned a message of key %s offset %d after offset %d",
					o.Peer, e.key, e.offset, old)
			case skipped < 0:
				found.add(o, "nonmonotonic polls", "%s returned offset %d of key %s again at %s",
					o.Peer, e.offset, e.key, formatTime(o.Start))
			case skipped > 0 && o.Type == "poll":
				found.add(o, "polls that skip messages", "%s skipped %d before offset %d of key %s at %s",
					o.Peer, skipped, e.offset, e.key, formatTime(o.Start))
			}
		}
	}
}
