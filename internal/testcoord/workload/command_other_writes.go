package workload

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/invariant"
)

// The workload Register checks that reads and writes of keys are linearizable. Other steps of the
// suite may write to the same keys, and a read that returns their value must not count as a
// violation. So this file finds such writes in the record, and adds them to the workload's history.

// otherWrites returns the commands of the run that may write to a key during the workload, although
// they are not its own. They ran beside it, or ran before it and have an unknown outcome.
func (w *commandRegister) otherWrites() (others []record.Operation) {
	own := map[string]bool{} // by the text of the command
	for _, o := range w.ops {
		own[o.Line] = true
	}
	// A command counts as a write if it begins like one of our templates, up to the first
	// placeholder.
	write, _, _ := strings.Cut(w.Commands["write"], "$")
	cas, _, _ := strings.Cut(cmp.Or(w.Commands["cas"], write), "$")
	for _, o := range w.lab.Record().Operations {
		writes := strings.HasPrefix(o.Line, write) || strings.HasPrefix(o.Line, cas)
		if !writes || own[o.Line] || o.Outcome == record.OutcomeFailed || len(w.ops) == 0 {
			continue
		}
		outcomeUnknown := !o.Passed()
		if outcomeUnknown || o.End >= w.ops[0].Start {
			others = append(others, o)
		}
	}
	return others
}

// mayWrite returns those of the other writes that may affect a key. The commands of another
// workload contain the key in the same form as ours, so they can be filtered. Any other command may
// affect any key.
func (w *commandRegister) mayWrite(key int, others []record.Operation) []record.Operation {
	// Fill the templates with the key and a marker for the values, and cut them at that marker.
	const mark = -1
	write, _, _ := strings.Cut(w.Commands.Line("write", key, mark, mark), strconv.Itoa(mark))
	cas, _, _ := strings.Cut(cmp.Or(w.Commands.Line("cas", key, mark, mark), write), strconv.Itoa(mark))
	return slices.DeleteFunc(slices.Clone(others), func(o record.Operation) bool {
		return o.Workload > 0 && !strings.HasPrefix(o.Line, write) && !strings.HasPrefix(o.Line, cas)
	})
}

// initialValue stands for whatever a key held before the workload.
const initialValue = "the value from before"

// registerOf converts the operations on one key for the linearizability checker. It adds the writes
// of other steps with an unknown outcome.
func registerOf(ops []*operation, others []record.Operation) (history []invariant.Operation) {
	// otherValue caches, for each result of a read, the value of another step's write that it
	// contains.
	otherValue := map[string]string{}
	for _, o := range ops {
		a := invariant.Operation{Operation: o.Operation, Write: !o.isRead(), Value: strconv.Itoa(o.number("value"))}
		switch n, hasResult := answerValue[int](o); {
		case o.casRejected():
			continue
		case o.Type == "cas":
			a.Old = strconv.Itoa(o.number("from"))
		case hasResult && n != 0: // a read returned one of the workload's own values
			a.Value = strconv.Itoa(n)
		case hasResult: // it returned none of the workload's own values
			if _, known := otherValue[o.result()]; !known {
				otherValue[o.result()] = writtenBy(others, o.result())
			}
			a.Value = cmp.Or(otherValue[o.result()], initialValue)
		}
		history = append(history, a)
	}
	for _, o := range others {
		o.Start -= record.Skew // the clock of its peer may differ that much
		// It may be for another key, so it counts as a write that never returned.
		o.End, o.Outcome = 0, record.OutcomeUnknown
		history = append(history, invariant.Operation{Operation: o, Write: true, Value: lastWord(o.Line)})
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
