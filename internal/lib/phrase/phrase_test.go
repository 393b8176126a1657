package phrase

import (
	"strings"
	"testing"
	"time"
)

func TestClean(t *testing.T) {
	t.Parallel()
	for s, want := range map[string]string{
		"plain é 世界 👩‍👩‍👧":                 "plain é 世界 👩‍👩‍👧",
		"\x1b]0;title\x07\x1b[2J":          "]0;title[2J",
		"a\tb\nc\r\n":                      "a b c ",
		"\u009b31m \u202eevil\u2066\u2028": "31m evil",
		"bad \xff byte":                    "bad \ufffd byte",
	} {
		if got := Clean(s); got != want {
			t.Errorf("%q: got %q, want %q", s, got, want)
		}
	}
}

func TestDuration(t *testing.T) {
	t.Parallel()
	for d, want := range map[time.Duration]string{
		0: "0s", 999: "999ns", 1234567: "1.23ms", 12345678: "12.3ms", 1234567890: "1.23s", 83 * time.Second: "1m23s",
		5*time.Hour + 1234*time.Millisecond: "5h0m1s",
	} {
		if got := Duration(d); got != want {
			t.Errorf("%d: got %s, want %s", d, got, want)
		}
	}
}

func TestCountedAndList(t *testing.T) {
	t.Parallel()
	for n, want := range []string{"0 peers", "1 peer", "2 peers"} {
		if got := Counted(n, "peer"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	names := []string{"a", "b", "c"}
	for n, want := range []string{"", "a", "a and b", "a, b and c"} {
		if got := List(names[:n]); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestNearest(t *testing.T) {
	t.Parallel()
	names := []string{"msg", "member list", "quit", "init"}
	for s, want := range map[string]string{
		"mesg": "msg", "mgs": "msg", "memberlist": "member list", "qiut": "quit", "x": "", "initialise": "", "": "",
		"INIT": "init", "Quti": "quit", "send": "msg", "crash": "",
	} {
		if got := Nearest(s, names); got != want {
			t.Errorf("%q: got %q, want %q", s, got, want)
		}
	}
	if Nearest(strings.Repeat("x", 100000), names) != "" {
		t.Error("found a name that is near a huge word")
	}
}

func TestOnlyAndWithout(t *testing.T) {
	t.Parallel()
	all, some := []string{"c", "a", "b"}, []string{"b", "c", "x"}
	if only, rest := List(Only(all, some)), List(Without(all, some)); only != "c and b" || rest != "a" {
		t.Errorf("got %q and %q, want the names in their old order", only, rest)
	}
}
