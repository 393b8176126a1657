package suite

import (
	"strings"
	"testing"
)

func TestProfileNoneRefusesWhatNeedsMembership(t *testing.T) {
	t.Parallel()
	table := chatTable(t)
	for _, line := range []string{
		"expect all members alive = 2", "alice members", "alice msg hello", "alice chat start", "alice broadcast add k v",
		"invariant no-false-death", "invariant views-agree", "invariant at most 0 of all event lost",
		"expect all never 1s event suspected", "expect all metric gossip_heals_total = 0", "expect all agree on members",
		"expect all agree on member count", "measure loss from fault to lost", "retry all member count until output = 2",
		"expect alice never 1s event left peer=bob", "expect alice event joined peer!=alice", "all init --min-members 2",
	} {
		for profile, refused := range map[string]bool{"none": true, "lan": false} {
			_, err := Parse("test.lab", []byte("profile "+profile+"\npeers alice bob\n"+line+"\nall init\n"), Options{Table: table})
			if refused != (err != nil) || refused && !strings.Contains(err.Error(), noMembership) {
				t.Errorf("%s with the profile %s: got error %v", line, profile, err)
			}
		}
	}
}
