package suite

import (
	"fmt"
	"strings"
	"testing"
)

// TestStepPeers checks which peers a step names.
func TestStepPeers(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"alice init":                             "alice",
		"all within 10s init":                    "all",
		"[linux] ? some /init":                   "bob",
		"x = alice member count":                 "alice",
		"retry alice within 10s member info bob": "alice",
		"others quit":                            "others",
		"any 2 msg one &":                        "any 2",
		"all !alice,bob noop":                    "all !alice,bob",
		"alice testfilter messagesView 1 hello":  "alice",
		"expect others within 3s json . = $n":    "others",
		"lab thaw bob alice":                     "bob,alice",
		"lab $how bob":                           "bob",
		"measure m rate heard_total for 1s":      "all",
		"$n init":                                "unknown",
		"expect $n = 1":                          "none",
		"lab loss 5% for 1s":                     "none",
	} {
		src := "peers alice bob\ngroup some = bob\nhow = init\nn = alice echo 1\n" + line + "\n"
		s, err := parse("x.lab", src)
		if err != nil {
			t.Error(err)
			continue
		}
		if got := describePeers(s.Steps[2]); got != want {
			t.Errorf("%s: got %q, want %q", line, got, want)
		}
	}
}

// TestGroupIsNoPeer checks that a range cannot add a peer with the name of a group.
func TestGroupIsNoPeer(t *testing.T) {
	t.Parallel()
	_, err := parse("x.lab", "group p1 = alice bob\np[1..2] init\n")
	if err == nil || !strings.Contains(err.Error(), `"p1" is already a group`) {
		t.Errorf("got error %v, want one about the group p1", err)
	}
}

// TestRoundIsFixed checks that no line can set the variable of the block around it.
func TestRoundIsFixed(t *testing.T) {
	t.Parallel()
	_, err := parse("x.lab", "peers alice\nrepeat 2 as i\n  i = 7\n  repeat 3 as i\n    alice init\n  end\nend\ni = 7\n")
	if err == nil || !strings.Contains(err.Error(), "x.lab:3:3: $i is the loop counter") || strings.Count(err.Error(), "\n") != 2 {
		t.Errorf("got error %v, want only one about line 3", err)
	}
}

// TestQuotedCount checks that a measure accepts a quoted text that looks like a count.
func TestQuotedCount(t *testing.T) {
	t.Parallel()
	if _, err := parse("x.lab", "peers alice\nmeasure d from sent text=\"2 x 3\" to message\nalice init\n"); err != nil {
		t.Error(err)
	}
}

func describePeers(s *Step) string {
	if s.Peers == nil {
		return "none"
	}
	which := s.Peers.V
	out := strings.Join(which.Names, ",")
	switch {
	case !s.Peers.Known():
		out = "unknown"
	case which.All:
		out = "all"
	case which.Others:
		out = "others"
	case which.Any > 0:
		out = fmt.Sprint("any ", which.Any)
	}
	if len(which.Except) > 0 {
		out += " !" + strings.Join(which.Except, ",")
	}
	return out
}
