package workload

import "math/rand/v2"

// keyPicker chooses the keys and values of a workload's requests. A fixed number of keys is active
// at a time, one in each slot. After maxWrites writes, a new key takes over the slot. With 3 slots
// and first = 0, slot 1 has the keys 1, 4, 7 and so on.
type keyPicker struct {
	first     int   // the smallest key
	writes    []int // the number of writes so far in each slot, over all its keys
	maxWrites int   // how many writes a key gets before it is replaced
}

func (r *nodeRun) newKeys() keyPicker { return keyPicker{r.firstKey, make([]int, r.Keys), r.MaxWrites} }

// pick returns an active key. Each slot is half as likely as the one before.
func (k *keyPicker) pick(chance *rand.Rand) int {
	slot := 0
	for slot < len(k.writes)-1 && chance.IntN(2) == 0 {
		slot++
	}
	return k.first + slot + len(k.writes)*(k.writes[slot]/k.maxWrites)
}

// write returns the next value of a key: 1, 2 and so on.
func (k *keyPicker) write(key int) int {
	slot := (key - k.first) % len(k.writes)
	k.writes[slot]++
	return (k.writes[slot]-1)%k.maxWrites + 1
}
