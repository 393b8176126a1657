package interp

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestAddedPeerStartsAtItsLine(t *testing.T) {
	t.Parallel()
	l, r, _ := runSuite(t, `peers alice bob
all init
expect 2 of all members alive = 2
lab add carol
carol init
expect all members alive = 3
expect 3 of all members alive = 3
[sim] lab add dave
all noop
dave noop
lab restart dave
lab add carol
`, testOptions{RunOptions: RunOptions{KeepGoing: true}}, nil)
	wantStatuses(t, l, r, "2 ok", "3 ok", "4 ok", "5 ok", "6 ok", "7 ok", "8 skip", "9 ok", "10 FAIL", "11 FAIL", "12 FAIL")
	wantOutput(t, l, "dave is not added yet", "dave has not been added yet", "write: lab add dave", "carol was already added")
}

func TestAddAtThePrompt(t *testing.T) {
	t.Parallel()
	opt := testOptions{}
	typing(t, "peers alice\n", opt, func(_ Live, run func(string) error) {
		got := fmt.Sprint(run("lab add bob"), run("bob init"))
		if !strings.Contains(got, "in advance") || !strings.Contains(got, `unknown peer "bob"`) {
			t.Errorf("got %s, want a refusal that leaves no peer behind", got)
		}
	})
	opt.Grow = func(string) error { return nil }
	_, r := typing(t, "peers alice\n", opt, func(_ Live, run func(string) error) {
		for _, text := range []string{"lab add bob", "all init", "bob echo $I", "expect bob output = 2", "expect alice members alive = 2"} {
			if err := run(text); err != nil {
				t.Errorf("%s: %v", text, err)
			}
		}
	})
	if want := []string{"alice", "bob"}; !slices.Equal(r.Peers, want) {
		t.Errorf("got peers %q, want %q", r.Peers, want)
	}
}
