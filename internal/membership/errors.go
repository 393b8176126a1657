package membership

import (
	"errors"
	"fmt"

	"peerlab.example/peerlab/app"
)

// Errors that callers can check for.
var (
	// ErrNameTaken means that a live member already has the name. Its text continues a message that
	// begins with the name.
	ErrNameTaken = errors.New("is taken by a live member")
	// ErrTooLarge means that a broadcast, an announcement or a value exceeds its size limit.
	ErrTooLarge = errors.New("too large")
	// ErrFull means that the group's data have reached a limit.
	ErrFull = errors.New("the group has no room for more data")
	// ErrBusy means that too many broadcasts wait to be sent, or that OnData does not keep up.
	ErrBusy = errors.New("too many broadcasts wait to be sent")
	// ErrNotSpread means that a leave message had no time to reach every member.
	ErrNotSpread = errors.New("the goodbye may not have reached every member; some may report this peer as lost")
	// ErrNotRunning means that the peer was not started, has left or is closed.
	ErrNotRunning = fmt.Errorf("%w: membership does not run; run member start (or init) first", app.ErrNotStarted)
)
