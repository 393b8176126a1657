package machine

import (
	"math/rand/v2"
	"time"

	"peerlab.example/peerlab/internal/network"
)

// This file implements network.Fragment. The receiving end withholds data that has arrived, and
// releases it in pieces. Short reads alone would not do: a program may conclude from one that the
// socket is empty, so poll, FIONREAD and the end of the stream must agree with it.

const (
	// pieceGap is the time from the read that empties a socket to the next piece.
	pieceGap = 100 * time.Microsecond
	// pieceTimeout is how long a piece waits for that read. A program may only peek until it has enough.
	pieceTimeout = 10 * time.Millisecond
	// maxCuts limits the cuts in one burst of data, because each costs a wake-up of the program.
	maxCuts = 2
	// edgeBytes is the size of the start and the end of a message, where lengths and delimiters are.
	edgeBytes = 8
)

// fragmentState belongs to the receiving end. While it withholds data, an event is due at pieceAt,
// unless the data hangs.
type fragmentState struct {
	withheld    []byte // follows stream.in
	withheldFIN bool   // the end of the stream follows withheld
	splitBy     string // the ID of the fault
	hungBy      string // the ID of a network.Handshake that withholds all data while it applies
	cutsLeft    int
	pieceAt     int64
}

// pickRule returns a fault of some kind that hits the data from this end.
func (s *Socket) pickRule(kind network.FaultKind) (r network.Fault, hit bool) {
	for _, r := range s.machine.world.faults {
		if r.Kind == kind && s.hasFault(r.ID) && s.faultRandom(r.ID).Float64() < r.Percent/100 {
			return r, true
		}
	}
	return r, false
}

// pickFault is like pickRule, but returns the ID of the fault, or "".
func (s *Socket) pickFault(kind network.FaultKind) string {
	r, _ := s.pickRule(kind)
	return r.ID
}

// hasFault reports whether a fault applies to the data from this end.
func (s *Socket) hasFault(id string) bool {
	if s.atCoordinator() || s.other.atCoordinator() {
		return false
	}
	return hasFault(s.machine.world.path(s.local.Addr(), s.remote.Addr(), s.channel()), id)
}

// atCoordinator reports whether the coordinator has this socket on its own machine. One that it has
// opened on a peer's machine carries a command of that peer; see Bind.
func (s *Socket) atCoordinator() bool { return s.process.Controls && s.machine == s.process.Machine }

// faultRandom returns the random numbers of a fault for the data from this end.
func (s *Socket) faultRandom(id string) *rand.Rand {
	return s.machine.world.transit.Random(s.machine.IP.String(), s.other.machine.IP.String(), id)
}

// pickCut returns a number from 1 to size-1. Half of the cuts are near the start or the end.
func pickCut(random *rand.Rand, size int) int {
	near := 1 + random.IntN(min(size-1, edgeBytes))
	switch random.IntN(4) {
	case 0:
		return near
	case 1:
		return size - near
	}
	return 1 + random.IntN(size-1)
}

// receiveData passes data that has arrived to the program, unless a fault withholds it.
func (s *Socket) receiveData(b []byte) {
	if len(s.withheld) > 0 || s.hungBy != "" {
		s.withheld = append(s.withheld, b...)
		return
	}
	s.splitBy = s.other.pickFault(network.Fragment)
	if s.splitBy == "" {
		s.in = append(s.in, b...)
		s.edges.Arrivals++
		return
	}
	s.withheld = append(s.withheld, b...)
	s.cutsLeft = 1 + s.other.faultRandom(s.splitBy).IntN(maxCuts)
	s.schedulePiece(0) // after the other segments of this instant, so that the cut can be in any of them
}

// schedulePiece sets the time of the next piece, if there is one.
func (s *Socket) schedulePiece(after time.Duration) {
	if w := s.machine.world; len(s.withheld) > 0 && s.hungBy == "" {
		s.pieceAt = w.now + int64(after)
		w.schedule(s.pieceAt, event{kind: nextPiece, socket: s})
	}
}

// releasePiece handles the event nextPiece that was scheduled for some time.
func (s *Socket) releasePiece(at int64) {
	switch {
	case at != s.pieceAt, s.hungBy != "": // a read has changed the time, or the data hangs
		return
	case s.cutsLeft == 0 || len(s.withheld) < 2:
		s.releaseAll()
	default:
		n := pickCut(s.other.faultRandom(s.splitBy), len(s.withheld))
		s.in, s.withheld = append(s.in, s.withheld[:n]...), s.withheld[n:]
		s.edges.Arrivals++
		s.cutsLeft--
		s.machine.world.faultHit[s.splitBy] = true
		s.schedulePiece(pieceTimeout)
	}
	s.wakeHolders()
}

// releaseAll passes everything that is withheld to the program.
func (s *Socket) releaseAll() {
	if len(s.withheld) > 0 {
		s.in, s.eof = append(s.in, s.withheld...), s.withheldFIN
		s.edges.Arrivals++
		s.fragmentState = fragmentState{}
	}
}
