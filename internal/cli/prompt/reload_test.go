package prompt

import (
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/testcoord/lab"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// integration/reload tests the runners that can.
func TestReloadWithARunnerThatCannotRebuild(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	n := &notebook{}
	p := New(Config{Out: &out, Program: struct{ Program }{}}, &lab.Job{Suite: &suite.Suite{}})
	p.runner = n
	_, err := p.reload(t.Context(), "")
	if want := "--runner process or netns"; err == nil || !strings.Contains(err.Error(), want) || n.lines != nil {
		t.Errorf("got %v after the lines %q, want no line and an error with %q", err, n.lines, want)
	}
}
