package machine

import "slices"

// processSeat is one of the numbers that Process.Seat hands out.
type processSeat struct {
	kind   string
	holder int32 // the ID of a process, or 0
}

// Seat gives a process a small number until it ends: the lowest that is free, and that no other kind of
// process has had in this world. So it depends only on the run. A copy of the process has the same number.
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

// Lineage returns a comparable value that a world shares with its forks. Only one of these runs at a time.
func (p *Process) Lineage() any { return p.world.progress }
