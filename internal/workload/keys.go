package workload

import "math/rand/v2"

// keys chooses keys and their values. There is a limited number of keys at a time, and each gets a
// limited number of writes before the next key takes its place.
type keys struct {
	writes []int // by place
	most   int   // writes of each key
}

// pick returns a key. The key in each place is half as likely as the one before.
func (k *keys) pick(chance *rand.Rand) int {
	place := 0
	for place < len(k.writes)-1 && chance.IntN(2) == 0 {
		place++
	}
	return place + len(k.writes)*(k.writes[place]/k.most)
}

// write returns the next value of a key: 1, 2 and so on.
func (k *keys) write(key int) int {
	place := key % len(k.writes)
	k.writes[place]++
	return (k.writes[place]-1)%k.most + 1
}
