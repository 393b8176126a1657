package workload

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/testcoord/invariant"
	"peerlab.example/peerlab/internal/testcoord/record"
)

// commandRegister is the workload Register. It writes each value only once, so a read shows which write
// it saw, and the check can leave out failed writes that nobody saw.
type commandRegister struct {
	*commandRun
	recent map[int][2]int // guarded by mu; the latest two values that each key was known to have
}

func (w *commandRegister) next(roll, key, value int) *Operation {
	old := w.recent[key][0]
	if roll >= 94 { // this compare-and-set should say no
		old = cmp.Or(w.recent[key][1], old)
	}
	switch {
	case roll < 50:
		return askFor[int]("", "read", fields{"key": key})
	case roll < 75 || w.commands["cas"] == "" || old == 0:
		return ask("write", fields{"key": key, "value": value})
	}
	return ask("cas", fields{"key": key, "from": old, "value": value})
}

// understand leaves the value of a read at 0 if it is none of the workload's.
func (w *commandRegister) understand(o *Operation) {
	value := o.number("value")
	switch o.Type() {
	case "read":
		if all := slices.Compact(w.own(field(o.result, "value"))); len(all) == 1 {
			value, o.value = all[0], &all[0]
		}
	case "cas":
		switch replyOf(o.result) {
		case no:
			return
		case unclear:
			o.Outcome, o.Err = Unknown, fmt.Errorf("the result %q is neither true nor false", record.Shorten(o.result))
			return
		}
	}
	if key := o.number("key"); value != 0 && !slices.Contains(new(w.recent[key])[:], value) {
		w.recent[key] = [2]int{value, w.recent[key][0]}
	}
}

// refused reports whether the operation is a compare-and-set that has said no.
func (o *Operation) refused() bool {
	return o.Type() == "cas" && o.Outcome == OK && replyOf(o.result) == no
}

func (w *commandRegister) check(context.Context) Result {
	w.doubtSilence()
	run := w.lab.Record()
	byKey := make([][]*Operation, w.keys)
	for _, o := range w.ops {
		byKey[o.number("key")-1] = append(byKey[o.number("key")-1], o)
	}
	others := w.otherWrites(run)
	var givenUp error
	for _, ops := range byKey {
		wrong, err := invariant.CheckRegister(accesses(ops, others))
		if givenUp = cmp.Or(givenUp, err); wrong == nil && len(others) == 0 {
			wrong = wrongRefusal(ops)
		}
		if wrong != nil {
			return w.explain(wrong, ops, faultsOf(run))
		}
	}
	if givenUp != nil {
		return result(NoVerdict, "%v; use a lower rate or concurrency, or more keys", givenUp)
	}
	if found, ok := w.unanswered("write", "read"); ok {
		return found
	}
	if !slices.ContainsFunc(byKey, readsAfterWrite) {
		return nothing(w.firstError("read"), "no read succeeded after a write, so there is nothing to judge")
	}
	const enough = 20 // so that bad luck does not explain it
	swapped := func(o *Operation) bool { return o.Type() == "cas" && o.Outcome == OK && !o.refused() }
	if swaps := hopefulSwaps(w.ops); len(swaps) >= enough && !slices.ContainsFunc(w.ops, swapped) {
		return nothing([]string{swaps[0].command().String()}, "no cas succeeded, so it cannot be judged")
	}
	return result(Valid, "%s, all linearizable", command.Counted(w.keys, "key"))
}

// hopefulSwaps returns each compare-and-set whose peer performed the latest write that it got. The others
// may have failed because of a fault.
func hopefulSwaps(ops []*Operation) (swaps []*Operation) {
	writable := map[string]bool{}
	for _, o := range ops {
		switch {
		case o.Type() == "write":
			writable[o.Node] = o.Outcome == OK
		case o.Type() == "cas" && writable[o.Node]:
			swaps = append(swaps, o)
		}
	}
	return swaps
}

// readsAfterWrite reports whether a read of a key has returned a value of the workload.
func readsAfterWrite(ops []*Operation) bool {
	return slices.ContainsFunc(ops, func(o *Operation) bool { n, _ := got[int](o); return n != 0 })
}

// doubtSilence decides what a compare-and-set without a result means. It means yes if a read saw the
// value of one, and the command never says yes in another way.
func (w *commandRegister) doubtSilence() {
	seen, saysYes := map[int]bool{}, false
	var quiet []*Operation
	for _, o := range w.ops {
		if n, ok := got[int](o); ok {
			seen[n] = true
		} else if o.Type() == "cas" && o.Outcome == OK {
			saysYes = saysYes || replyOf(o.result) == yes
			if replyOf(o.result) == silent {
				quiet = append(quiet, o)
			}
		}
	}
	if saysYes || !slices.ContainsFunc(quiet, func(o *Operation) bool { return seen[o.number("value")] }) {
		for _, o := range quiet {
			o.Outcome, o.Err = Unknown, errors.New("it has no result")
		}
	}
}

// otherWrites returns the commands of the run that may write to a key during the workload, although they
// are not its own. They ran beside it, or ran before it and have an unknown outcome.
func (w *commandRegister) otherWrites(run *record.Run) (others []record.Operation) {
	own := map[string]bool{}
	for _, o := range w.ops {
		own[o.line] = true
	}
	write, _, _ := strings.Cut(w.commands["write"], "$")
	cas, _, _ := strings.Cut(cmp.Or(w.commands["cas"], write), "$")
	for _, o := range run.Operations {
		writes := strings.HasPrefix(o.Line, write) || strings.HasPrefix(o.Line, cas)
		if writes && !own[o.Line] && !o.NoEffect && len(w.ops) > 0 && (!o.Passed() || o.End >= w.ops[0].Start) {
			others = append(others, o)
		}
	}
	return others
}

// accesses returns the operations on a key for the checker.
func accesses(ops []*Operation, others []record.Operation) (history []invariant.Access) {
	late := map[string]string{} // by the result of a read: the value of another command that it has
	for _, o := range ops {
		a := invariant.Access{Operation: o.command(), Write: o.Type() != "read", Value: strconv.Itoa(o.number("value"))}
		switch n, isRead := got[int](o); {
		case o.Outcome == Failed || o.refused():
			continue
		case o.Type() == "cas":
			a.Old = strconv.Itoa(o.number("from"))
		case isRead && n != 0:
			a.Value = strconv.Itoa(n)
		case isRead:
			if _, known := late[o.result]; !known {
				late[o.result] = writtenBy(others, o.result)
			}
			a.Value = cmp.Or(late[o.result], "the value from before")
		}
		history = append(history, a)
	}
	for _, o := range others {
		o.Start, o.End = o.Start-record.Skew, 0 // it need not take effect, because it may be for another key
		history = append(history, invariant.Access{Operation: o, Write: true, Value: lastWord(o.Line)})
	}
	return history
}

// writtenBy returns the value that one of the commands has written, if a result has it, or "".
func writtenBy(commands []record.Operation, result string) string {
	has := wordsOf(field(result, "value"))
	for _, o := range commands {
		if value := lastWord(o.Line); slices.Contains(has, value) {
			return value
		}
	}
	return ""
}

// lastWord returns the end of a command, which is its value if it is a write.
func lastWord(line string) string {
	all := wordsOf(line)
	return all[len(all)-1] // the name of the command is a word
}

func wordsOf(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(" \n\"'=:,{}[]", r) })
}

// wrongRefusal looks for a compare-and-set that said no while the key certainly had its old value.
func wrongRefusal(ops []*Operation) *record.Violation {
	writes := slices.DeleteFunc(slices.Clone(ops), func(o *Operation) bool {
		return o.Type() == "read" || o.Outcome == Failed || o.refused()
	})
	for _, o := range ops {
		if !o.refused() {
			continue
		}
		i := slices.IndexFunc(writes, func(w *Operation) bool { return w.number("value") == o.number("from") })
		if i < 0 || writes[i].Outcome != OK || writes[i].to > o.from {
			continue
		}
		between := func(w *Operation) bool {
			return w != writes[i] && w.from < o.to && (w.Outcome != OK || w.to > writes[i].from)
		}
		if !slices.ContainsFunc(writes, between) {
			text := fmt.Sprintf("at %s %s refused %q, although the value was %d", at(o.End), o.Node, o.line, o.number("from"))
			return &record.Violation{Message: text, Operations: []record.Operation{writes[i].command(), o.command()}}
		}
	}
	return nil
}

// explain returns the result for a violation on the key of ops.
func (w *commandRegister) explain(wrong *record.Violation, ops []*Operation, faults []fault) Result {
	details := command.Each(wrong.Operations, record.Operation.String)
	help := "a read returned an old value, a write was lost, or two commands changed the value at once"
	last := slices.MaxFunc(wrong.Operations, func(a, b record.Operation) int { return cmp.Compare(a.End, b.End) })
	recorded := map[checked]record.Operation{}
	for _, o := range ops {
		recorded[checkedAs(o.command())] = o.recorded
		denied := o.Type() != "read" && (o.Outcome == Failed || o.refused())
		if denied && last.Result != nil && slices.Contains(w.own(*last.Result), o.number("value")) {
			details = append(details, "the value is from "+o.command().String())
			help = fmt.Sprintf("%q said that it changed nothing, but it did", o.line)
		}
	}
	const before, most = time.Second, 5 // a fault that has just ended may be the cause
	faults = slices.DeleteFunc(faults, func(f fault) bool {
		return !f.Over || !f.During(wrong.Operations[0].Start-before, last.End) // each failed step names those that are active
	})
	for _, f := range faults[max(0, len(faults)-most):] {
		details = append(details, fmt.Sprintf("fault at %s: %s", at(f.From), describe(f)))
	}
	return bad(help, details, "not linearizable: %s", wrong.Message).shownBy(wrong, recorded)
}
