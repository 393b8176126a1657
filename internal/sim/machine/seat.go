package machine

import "slices"

// processSeat is a seat: a small number that identifies a running process. Unlike a process ID, it
// is reused after the process has ended, but only for a process of the same kind.
type processSeat struct {
	kind   string
	holder int32 // the ID of a process, or 0
}

// Seat assigns a seat to the process until it ends, and returns its number. That is the lowest free
// seat of this kind, or else a new one. So the number depends only on what has happened in this
// world. When the world is copied, the copy of the process has the same seat.
func (p *Process) Seat(kind string) int {
	w := p.world
	i := slices.Index(w.seats, processSeat{kind: kind})
	if i < 0 {
		i, w.seats = len(w.seats), append(w.seats, processSeat{kind: kind})
	}
	w.seats[i].holder = p.ID
	return i
}

func (p *Process) leaveSeat() {
	seats := p.world.seats
	if i := slices.IndexFunc(seats, func(s processSeat) bool { return s.holder == p.ID }); i >= 0 {
		seats[i].holder = 0
	}
}

// Lineage returns a comparable value that identifies the world of a process together with all its
// copies (World.Fork). Only one world of a lineage runs at a time.
func (p *Process) Lineage() any { return p.world.progress }
