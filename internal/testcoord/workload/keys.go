package workload

import "math/rand/v2"

// keys chooses keys and their values. There is a limited number of keys at a time, and each gets a
// limited number of writes before the next key takes its place.
type keys struct {
	first  int   // the smallest key
	writes []int // by place
	most   int   // writes of each key
}

func (r *run) newKeys() keys { return keys{r.firstKey, make([]int, r.Keys), r.MaxWrites} }

// pick returns a key. The key in each place is half as likely as the one before.
func (k *keys) pick(chance *rand.Rand) int {
	place := 0
	for place < len(k.writes)-1 && chance.IntN(2) == 0 {
		place++
	}
	return k.first + place + len(k.writes)*(k.writes[place]/k.most)
}

// write returns the next value of a key: 1, 2 and so on.
func (k *keys) write(key int) int {
	place := (key - k.first) % len(k.writes)
	k.writes[place]++
	return (k.writes[place]-1)%k.most + 1
}
