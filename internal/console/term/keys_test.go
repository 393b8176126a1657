package term

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"unicode/utf8"

	prompt "github.com/c-bata/go-prompt"

	"peerlab.example/peerlab/internal/lib/phrase"
)

func TestSplitKeys(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ in, keys, rest string }{
		{"", `[]`, ""},
		{"status\r", `["status" "\r"]`, ""},
		{"a\tb\x7f\x03", `["a" "\t" "b" "\x7f" "\x03"]`, ""},
		{"\x1b[A\x1b[3~x\x1bOA", `["\x1b[A" "\x1b[3~" "x" "\x1bOA"]`, ""},
		{"\x1b[200~pasted\x1b[201~", `["\x1b[200~" "pasted" "\x1b[201~"]`, ""},
		{"\x1b[[B\x1b[1;5C", `["\x1b[[B" "\x1b[1;5C"]`, ""},
		{"\x1b\x03\x1b\r", `["\x1b" "\x03" "\x1b" "\r"]`, ""},
		{"\x1b\x1b[A", `["\x1b" "\x1b[A"]`, ""},
		{"\x1bb\x1bé!\x17", `["\x1bb" "\x1bé" "!" "\x17"]`, ""},
		{"x\x1b", `["x"]`, "\x1b"},
		{"x\x1b[1;", `["x"]`, "\x1b[1;"},
		{"gr\xc3", `["gr"]`, "\xc3"},
		{"\xe4\xb8", `[]`, "\xe4\xb8"},
		{"gr\xc3\xbc\xff世", `["grü` + "\ufffd" + `世"]`, ""},
		{"a\u202eb\u0085", `["ab"]`, ""},
		{"\x1b[\x03", `["\x1b[" "\x03"]`, ""},
	} {
		keys, rest := splitKeys([]byte(tc.in), false)
		if got := fmt.Sprintf("%q", keys); got != tc.keys || string(rest) != tc.rest {
			t.Errorf("%q: keys %s, rest %q; want %s, %q", tc.in, got, rest, tc.keys, tc.rest)
		}
	}
	if keys, rest := splitKeys([]byte("\x1b"), true); len(rest) > 0 || len(keys) != 1 || keyOf(keys[0]) != prompt.Escape {
		t.Errorf("Escape alone: %q, %q", keys, rest)
	}
}

// FuzzSplitKeys checks that the keys do not depend on how the input is split into chunks, and that
// text keys have no control characters.
func FuzzSplitKeys(f *testing.F) {
	for _, s := range []string{"one\r\x1b[A", "\x1b[[B\x1bOP", "\xe4\xb8\x96\x1b\x1b", "a\r\nb\x1b[1;5C\xff"} {
		f.Add([]byte(s), 1)
	}
	f.Fuzz(func(t *testing.T, data []byte, at int) {
		whole, rest := splitKeys(data, true)
		if len(rest) > 0 {
			t.Fatalf("%q is left at the end", rest)
		}
		for _, k := range whole {
			if k == "" || isText(k) && phrase.Clean(k) != k {
				t.Fatalf("key %q is empty or has control characters; the input is %q", k, data)
			}
		}
		if len(data) == 0 || !utf8.Valid(data) { // a cut between invalid bytes can add a U+FFFD
			return
		}
		at = (at%len(data) + len(data)) % len(data)
		first, rest := splitKeys(data[:at], false)
		second, _ := splitKeys(append(bytes.Clone(rest), data[at:]...), true)
		if a, b := strings.Join(whole, ""), strings.Join(append(first, second...), ""); a != b {
			t.Fatalf("%q: keys %q, but %q when cut at %d", data, a, b, at)
		}
	})
}
