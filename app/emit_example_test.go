package app_test

import (
	"fmt"

	"peerlab.example/peerlab/app"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// A suite finds this event with "expect alice event elected term=3".
func ExampleEmit() {
	var p app.Peer = eventPrinter{} // an App gets its Peer in Start

	app.Emit(p, "elected", "term", 3, "votes", 2)
	// Output: elected map[term:3 votes:2]
}

// eventPrinter is a Peer that prints its events.
type eventPrinter struct{ app.Peer }

func (eventPrinter) Emit(e *eventv1.Event) {
	fmt.Println(e.GetCustom().GetKind(), e.GetCustom().GetFields())
}
