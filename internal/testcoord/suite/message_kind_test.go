package suite

import (
	"fmt"
	"strings"
	"testing"
)

func TestMessageKindsNeedFaultsAtPeers(t *testing.T) {
	t.Parallel()
	for _, lines := range []string{
		"lab loss 100% a -> b on call:accept",
		"lab latency 1s on rpc, reply:accept",
		"who = a echo b\nlab partition a | $who on streams,app",
		"lab outage a | b on app for 1s",
		"faults for 2s\nlab loss 5% on call:accept at 0s for 1s\nend",
	} {
		if _, err := parseFor("process", "peers a b\n"+lines); err != nil {
			t.Errorf("%s: %v", lines, err)
		}
		_, err := parseFor("netns", "peers a b\n"+lines)
		if want := "works with --runner process"; !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s with netns: got error %v, want %q", lines, err, want)
		}
	}
	if _, err := parseFor("netns", "peers app b\nlab partition app | b on rpc as app"); err != nil {
		t.Errorf("a peer and a fault named app: %v", err)
	}
}
