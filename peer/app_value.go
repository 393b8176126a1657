package peer

import (
	"fmt"
	"reflect"

	"peerlab.example/peerlab/app"
)

// AppValue returns the value that the start function of [app.New] returned, so that a service can
// call its methods. a is an application that was passed to [Start].
//
// The error wraps [app.ErrNotStarted] before Start, after Close, and while the command "NAME stop"
// has stopped the application. "NAME start" makes a new value, so call AppValue for each use.
// Unlike a command, a call of the value's method does not delay Close.
func AppValue[T any](a app.App) (T, error) {
	var none T
	holder, ok := a.(interface{ StartedValue() any })
	if !ok {
		return none, fmt.Errorf("application %s is not from app.New: call the methods of the %T itself", a.Name(), a)
	}
	started := holder.StartedValue()
	if started == nil {
		return none, fmt.Errorf("application %s: %w: it has a value only between peer.Start and Close, unless a command stops it",
			a.Name(), app.ErrNotStarted)
	}
	value, ok := started.(T)
	if !ok {
		return none, fmt.Errorf("application %s: wrong type %s: its start function returned %T", a.Name(), reflect.TypeFor[T](), started)
	}
	return value, nil
}
