package txn

import (
	"fmt"
	"math/rand/v2"
	"slices"
)

// database is a way to run transactions.
type database int

const (
	atomic    database = iota // runs one transaction after the other
	snapshots                 // reads from snapshots; of two transactions that write the same key, one fails
	noLocks                   // reads from snapshots; both succeed
	committed                 // reads what is committed at that moment
	dirty                     // reads and writes without any isolation
)

// levelsOfDatabases are the strictest levels that the databases keep.
var levelsOfDatabases = []Level{
	atomic: StrictSerializable, snapshots: SnapshotIsolation, noLocks: ReadAtomic, committed: ReadCommitted, dirty: ReadUncommitted,
}

// version is the value of a key since a moment.
type version struct {
	since int64
	value []int
}

// store has all versions of all keys.
type store struct {
	now      int64
	versions map[string][]version
}

func (s *store) read(key string, at int64) []int {
	for _, v := range slices.Backward(s.versions[key]) {
		if v.since <= at {
			return v.value
		}
	}
	return nil
}

func (s *store) write(steps ...Step) {
	for _, step := range steps {
		if !step.isRead() {
			value := apply(s.read(step.Key, s.now), step.Key, step)
			s.versions[step.Key] = append(s.versions[step.Key], version{s.now, value})
		}
	}
}

// apply returns the value of a key after some steps.
func apply(value []int, key string, steps ...Step) []int {
	for _, s := range steps {
		switch {
		case s.Key != key:
		case s.F == "append":
			value = append(slices.Clip(value), s.Value)
		case s.F == "w":
			value = []int{s.Value}
		}
	}
	return value
}

// run fills in what the transactions read, their times and their outcomes. At most clients
// transactions run at the same time. Transactions that fail in advance never commit.
func run(chance *rand.Rand, txns []Txn, d database, clients int) {
	s := &store{versions: map[string][]version{}}
	done := make([]int, len(txns)) // steps
	var open []int
	for next := 0; next < len(txns) || len(open) > 0; {
		s.now++
		if next < len(txns) && len(open) < clients && (len(open) == 0 || chance.IntN(3) == 0) {
			txns[next].Start = s.now
			open = append(open, next)
			next++
			continue
		}
		i := chance.IntN(len(open))
		t := &txns[open[i]]
		if n := done[open[i]]; n < len(t.Steps) && d != atomic {
			s.step(t, n, d)
			done[open[i]]++
			continue
		}
		open = slices.Delete(open, i, i+1)
		s.commit(t, d, t.Outcome == OK || t.Outcome == Unknown && chance.IntN(2) == 0)
	}
}

func (s *store) step(t *Txn, i int, d database) {
	step := &t.Steps[i]
	switch {
	case d == dirty && step.F == "r":
		step.Read = s.read(step.Key, s.now)
	case d == dirty:
		s.write(*step)
	case step.F == "r":
		at := s.now
		if d == snapshots || d == noLocks {
			at = t.Start
		}
		step.Read = apply(s.read(step.Key, at), step.Key, t.Steps[:i]...)
	}
}

func (s *store) commit(t *Txn, d database, succeeds bool) {
	if d == atomic {
		for i := range t.Steps {
			s.step(t, i, d)
		}
	}
	if d == snapshots && slices.ContainsFunc(t.Steps, func(step Step) bool {
		v := s.versions[step.Key]
		return !step.isRead() && len(v) > 0 && v[len(v)-1].since > t.Start
	}) {
		succeeds = false
		if t.Outcome == OK {
			t.Outcome = Failed
		}
	}
	if succeeds && d != dirty {
		s.write(t.Steps...)
	}
	t.End = s.now
}

// randomTxns returns transactions that did not run yet. New ones use other keys than old ones.
func randomTxns(chance *rand.Rand, lists bool, n, keys int) []Txn {
	write := map[bool]string{true: "append", false: "w"}[lists]
	writes := map[string]int{}
	txns := make([]Txn, n)
	for i := range txns {
		for range 1 + chance.IntN(3) {
			s := Step{F: "r", Key: fmt.Sprint(i/50*keys + chance.IntN(keys))}
			if chance.IntN(2) == 0 {
				writes[s.Key]++
				s.F, s.Value = write, writes[s.Key]
			}
			txns[i].Steps = append(txns[i].Steps, s)
		}
		txns[i].Outcome = []Outcome{Failed, Unknown, Unknown, OK}[min(3, chance.IntN(20))]
	}
	return txns
}

// spoil changes some reads and times.
func spoil(chance *rand.Rand, lists bool, txns []Txn) {
	for i := range txns {
		t := &txns[i]
		if chance.IntN(3) == 0 {
			t.Start = int64(chance.IntN(12))
			t.End = t.Start + int64(chance.IntN(6))
		}
		for j := range t.Steps {
			s := &t.Steps[j]
			if !s.isRead() || chance.IntN(3) > 0 {
				continue
			}
			value := 1 + chance.IntN(2)
			switch {
			case !lists:
				s.Read = []int{value}[:chance.IntN(2)]
			case len(s.Read) > 0 && chance.IntN(2) == 0:
				s.Read = s.Read[:len(s.Read)-1]
			default:
				s.Read = append(slices.Clip(s.Read), value)
			}
		}
	}
}
