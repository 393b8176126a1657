package member

import (
	"maps"
	"sync"
)

// Told keeps what the events of a library say about the members.
type Told struct {
	mu   sync.Mutex
	view View
}

// NewTold returns a Told without members.
func NewTold() *Told { return &Told{view: View{}} }

// Update lets change edit the view.
func (t *Told) Update(change func(View)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	change(t.view)
}

// View returns a copy of the view.
func (t *Told) View() View {
	t.mu.Lock()
	defer t.mu.Unlock()
	return maps.Clone(t.view)
}
