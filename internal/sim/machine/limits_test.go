package machine

import (
	"slices"
	"testing"
	"time"
)

// TestMemoryLimit starts processes that each fit into their machine, but not together.
func TestMemoryLimit(t *testing.T) {
	l := newLab(t, 1)
	var exceeded []string
	l.Exceeded = func(_ *World, e *LimitError) { exceeded = append(exceeded, e.Error()) }
	l.at(alice).Memory = 100 << 20
	start := func() *Process {
		p := l.start(alice, "grow", "55")
		l.Run(l.Now() + time.Second/2)
		for i := 0; i < 1000 && p.Running(); i++ { // some of these come while a killed process gives its memory back
			p.instance.CheckMemory(p.allowance())
		}
		l.Run(l.Now() + 2*time.Second)
		return p
	}
	start().Kill()
	first, second := start(), start()
	if want := []string{"alice uses more than 100 MiB of memory"}; !slices.Equal(exceeded, want) || !first.Running() || second.Running() {
		t.Errorf("got %q, and the exits %v and %v", exceeded, first.Exit, second.Exit)
	}
}
