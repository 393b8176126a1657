package prompt

import (
	"strings"
	"testing"
)

func TestNewsThatArriveTogetherShareALine(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	p := &Prompt{cfg: Config{Out: &out}}
	for _, pair := range [][2]string{{"carol", "alice"}, {"alice", "carol"}, {"bob", "alice"}, {"alice", "bob"}} {
		p.notices.items = append(p.notices.items, notice{Peers: pair[:1:1], Text: "lost ", members: pair[1:]})
	}
	p.flushNotices(0)
	if got, want := out.String(), "   0.0s  bob carol | lost alice\n   0.0s  alice | lost bob and carol\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
