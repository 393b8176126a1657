package workload

import "math/rand/v2"

// keyPicker chooses keyPicker and their values. There is a limited number of keyPicker at a time, and each gets a
// limited number of writes before the next key takes its place.
type keyPicker struct {
	first     int   // the smallest key
	writes    []int // by place
	maxWrites int   // writes of each key
}

func (r *nodeRun) newKeys() keyPicker { return keyPicker{r.firstKey, make([]int, r.Keys), r.MaxWrites} }

// pick returns a key. The key in each place is half as likely as the one before.
func (k *keyPicker) pick(chance *rand.Rand) int {
	place := 0
	for place < len(k.writes)-1 && chance.IntN(2) == 0 {
		place++
	}
	return k.first + place + len(k.writes)*(k.writes[place]/k.maxWrites)
}

// write returns the next value of a key: 1, 2 and so on.
func (k *keyPicker) write(key int) int {
	place := (key - k.first) % len(k.writes)
	k.writes[place]++
	return (k.writes[place]-1)%k.maxWrites + 1
}
