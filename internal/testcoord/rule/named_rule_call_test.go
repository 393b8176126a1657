package rule

import (
	"context"
	"encoding/json"
	"strings"
	"testing"
	"testing/synctest"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
)

func TestFunctionThatHangs(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		release := make(chan struct{})
		defer close(release)
		c := &namedRuleChecker{probe: expect.Probe{Name: "slow", Check: func(context.Context, map[string]json.RawMessage) error {
			<-release
			return nil
		}}}
		if found := c.check(t.Context(), []expect.Sample{{Peer: "alice", Presence: expect.Answered, State: "1"}}); found.right {
			t.Fatal("the rule holds")
		}
		if v := undecided(c.err); v.Result != record.Undecided || !strings.Contains(v.Summary, "rule slow timed out after 10s") {
			t.Errorf("got %+v", v)
		}
	})
}
