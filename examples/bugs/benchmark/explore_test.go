package main

import (
	"encoding/json"
	"reflect"
	"testing"

	"peerlab.example/driver"
)

func TestResultOf(t *testing.T) {
	t.Parallel()
	var s driver.Search
	err := json.Unmarshal([]byte(`{"runs": 20, "failed": 3, "empty": 1, "failures": [
		{"text": "invariant", "result": "broken", "seeds": [9, 12]},
		{"text": "expect", "result": "broken", "seeds": [8], "shrunk": {"faults": ["a", "b"]}},
		{"text": "invariant", "result": "undecided", "seeds": [3]}]}`), &s)
	got := resultOf(s)
	want := result{runs: 20, failed: 3, empty: 1, seeds: []int{8, 9, 12}, step: "invariant", faults: 2}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %#v and error %v, want %#v", got, err, want)
	}
}

func TestMedian(t *testing.T) {
	t.Parallel()
	if odd, even := median([]float64{9, 1, 2}), median([]float64{9, 1, 2, 3}); odd != 2 || even != 2.5 {
		t.Errorf("got %v and %v, want 2 and 2.5", odd, even)
	}
}
