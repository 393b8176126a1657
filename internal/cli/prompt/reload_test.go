package prompt

import (
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/testcoord/lab"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// TestReloadWithARunnerThatCannotRebuild checks that "reload" fails before it restarts any peer, and
// names the runners that support it. The tests in integration/reload cover a successful reload.
func TestReloadWithARunnerThatCannotRebuild(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	job := &lab.Job{Suite: &suite.Suite{}} // its runner has not set Rebuild
	unusedProgram := struct{ Program }{}   // panics if it is called
	p := New(Config{Out: &out, Program: unusedProgram}, job)
	peers := &fakeRunner{}
	p.runner = peers

	_, err := p.reload(t.Context(), "")
	if want := "--runner process or netns"; err == nil || !strings.Contains(err.Error(), want) || peers.lines != nil {
		t.Errorf("got %v after the lines %q, want no line and an error with %q", err, peers.lines, want)
	}
}
