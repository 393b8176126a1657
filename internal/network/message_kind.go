package network

import (
	"regexp"
	"slices"
	"sync"
)

// A Channel is a class of traffic that a fault can select: Packets, Streams or RPC. A message kind
// is a narrower channel inside Packets, such as "call:get" for the requests to the handler "get".
// Only the sender knows the kind of a packet. So a fault for a kind works only if the sending peer
// applies it, and not if a kernel or a simulator outside the peers does.

// App is the message kind of all packets of applications. It includes the kinds of Call and Reply.
const App Channel = "app"

// Call returns the message kind of the requests to a handler of app.Remote.
func Call(handler string) Channel { return Channel("call:" + handler) }

// Reply returns the message kind of the replies and errors of a handler of app.Remote.
func Reply(handler string) Channel { return Channel("reply:" + handler) }

var messageKind = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(app|(call|reply):[a-zA-Z0-9._-]{1,64})$`)
})

// IsMessageKind reports whether the channel is App, or a valid result of Call or Reply.
func (ch Channel) IsMessageKind() bool { return messageKind().MatchString(string(ch)) }

// Includes reports whether all traffic of another channel belongs to this one.
func (ch Channel) Includes(other Channel) bool {
	switch ch {
	case Packets:
		return other != Streams && other != RPC
	case App:
		return other != Packets && Packets.Includes(other)
	default:
		return ch == other
	}
}

// MessageKinds returns the message kinds that the fault names.
func (r *Fault) MessageKinds() []Channel {
	return slices.DeleteFunc(slices.Clone(r.Channels), func(ch Channel) bool { return !ch.IsMessageKind() })
}
