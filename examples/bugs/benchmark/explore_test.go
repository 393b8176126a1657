package main

import (
	"strings"
	"testing"
)

func TestResultReadsOutput(t *testing.T) {
	t.Parallel()
	for output, want := range map[string]string{
		"PASS vote  200 seeds, 1h40m of virtual time in 1m": "200 seeds pass",
		"seed 7 fails: vote.lab:4: invariant":               "seed 7 fails",
		"seed 9 fails: vote.lab:4: invariant\nseed 8 fails: vote.lab:9: expect\n" +
			"FAIL vote  20 seeds, 3 failed in 2 ways, 10m of virtual time in 6s": "seed 8; 3 of 20 fail",
	} {
		var got result
		for line := range strings.SplitSeq(output, "\n") {
			got.read(line)
		}
		if got.String() != want {
			t.Errorf("%q: got %q, want %q", output, got, want)
		}
	}
}
