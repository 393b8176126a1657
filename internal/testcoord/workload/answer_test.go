package workload

import (
	"slices"
	"testing"
)

func TestNumbers(t *testing.T) {
	t.Parallel()
	for text, want := range map[string][]int{
		"":                          nil,
		`["1000001", 1000002]`:      {1000001, 1000002},
		"1) 1000001\n2) 1000002.":   {1, 1000001, 2, 1000002},
		"v1000001;1000002-1000003e": {1000001, 1000002, 1000003},
		"1000001.0 1.000002e+06":    {1000001, 1000002},
		"bytes(hex:013132)":         {12},
		`["bytes(1234)"]`:           {1234},
		"1e+06 0.1000001":           {1000000},
		"99999999999999999999999 5": {5},
	} {
		if got := slices.Collect(numbers(text)); !slices.Equal(got, want) {
			t.Errorf("%q: got %v, want %v", text, got, want)
		}
	}
}

func TestSaysMissing(t *testing.T) {
	t.Parallel()
	for want, texts := range map[bool][]string{
		true: {
			"no such key", "not found", "not found: k1", `key "k1" not found`, "k1 does not exist", "404 Not Found", "k1 has no value",
			"exit status 1: cat: /d/k1: No such file or directory", "exit status 1: Error: Key not found", "error 20: nothing",
		},
		false: {
			"leader not found", "no such host", "not done within 5s", "exit status 1: ", "503 Service Unavailable",
			"k1: leader not found", "get k1: peer not found", "not found: leader", "error 11: not yet",
			"no quorum: no value can be read", "exit status 1: dial /run/db.sock: no such file or directory",
		},
	} {
		for _, text := range texts {
			if got := saysMissing(text, ""); got != want {
				t.Errorf("%q: got %t, want %t", text, got, want)
			}
		}
	}
}

func TestReplyOf(t *testing.T) {
	t.Parallel()
	for want, results := range map[casReply][]string{
		casSwapped:    {"true", "1", "OK", "(integer) 1", "SUCCESS\n\nOK", `{"value": 0, "Swapped": true}`},
		casNotSwapped: {"false", "0", "FAILURE", `{"ok": true, "swapped": false}`},
		casNoResult:   {"", "null"},
		casUnclear:    {"1000001", "READONLY replica", `{"revision": 1}`},
	} {
		for _, result := range results {
			if got := parseCASReply(result); got != want {
				t.Errorf("%q: got %d, want %d", result, got, want)
			}
		}
	}
}
