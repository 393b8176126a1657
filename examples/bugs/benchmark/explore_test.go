package main

import (
	"reflect"
	"testing"
)

func TestParse(t *testing.T) {
	t.Parallel()
	for output, want := range map[string]result{
		"PASS vote  200 seeds, 7 with nothing to judge, 1h40m of virtual time in 1m": {runs: 200, empty: 7},
		`seed 9 fails: vote.lab:4: invariant
seed 8 fails: vote.lab:9: expect

2 of 20 seeds: vote.lab:4: invariant
  seeds 9, 12
  with 2 faults instead of 31:

1 of 20 seeds: vote.lab:9: expect
  seeds 8

1 of 20 seeds: vote.lab:4: invariant has no verdict
  seeds 3
FAIL vote  20 seeds, 3 failed in 2 ways, 10m of virtual time in 6s`: {
			runs: 20, failed: 3, seeds: []int{8, 9, 12}, step: "invariant", faults: 2,
		},
	} {
		if got := parse(output); !reflect.DeepEqual(got, want) {
			t.Errorf("%q: got %#v, want %#v", output, got, want)
		}
	}
}

func TestMedian(t *testing.T) {
	t.Parallel()
	if odd, even := median([]float64{9, 1, 2}), median([]float64{9, 1, 2, 3}); odd != 2 || even != 2.5 {
		t.Errorf("got %v and %v, want 2 and 2.5", odd, even)
	}
}
