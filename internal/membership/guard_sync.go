package membership

import (
	"errors"
	"fmt"
	"slices"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/memberlist"
)

// This file filters what arrives on memberlist's TCP streams, because memberlist trusts all input.
// The main message there is the "full sync" (push/pull), in which two members exchange their whole
// state. It consists of a header, one msgpack record for each member, and our own "user state": the
// replicated data and leave messages.

// filterStreamMessage checks a message from a stream, and returns the message to pass to
// memberlist. It removes rejected members from a full sync.
func (g *guard) filterStreamMessage(b []byte) ([]byte, error) {
	var err error
	switch {
	case len(b) == 0:
		err = errUnreadable
	case b[0] == msgPushPull:
		b, err = g.filterFullSync(b[1:])
	case b[0] == msgPing || b[0] == msgAck || b[0] == msgError:
		var fields codec.Raw
		err = codec.NewDecoderBytes(b[1:], &msgpack).Decode(&fields)
	default:
		err = fmt.Errorf("unexpected message type %d on a stream", b[0])
	}
	if err != nil {
		g.logRejected("a stream", err)
	}
	return b, err
}

// syncHeader is memberlist's pushPullHeader.
type syncHeader struct {
	Nodes, UserStateLen int
	Join                bool
}

// syncNode has the fields of memberlist's pushNodeState that the guard looks at.
type syncNode struct {
	Name        string
	Incarnation uint32
	State       int
}

// filterFullSync returns a full sync without the members that admitsNode rejects.
func (g *guard) filterFullSync(b []byte) ([]byte, error) {
	decoder := codec.NewDecoderBytes(b, &msgpack)
	var h syncHeader
	if err := decoder.Decode(&h); err != nil {
		return nil, err
	}
	var nodes []byte
	claimed := h.Nodes
	h.Nodes = 0
	for range claimed {
		var node codec.Raw
		if err := decoder.Decode(&node); err != nil {
			return nil, err
		}
		if g.admitsNode(node) {
			nodes = append(nodes, node...)
			h.Nodes++
		}
	}
	data := b[decoder.NumBytesRead():]
	if len(data) != h.UserStateLen {
		return nil, errors.New("user state length mismatch in a full sync")
	}
	g.receivedSyncLeaves(data)
	var header []byte
	if err := codec.NewEncoderBytes(&header, &msgpack).Encode(&h); err != nil {
		return nil, err
	}
	return slices.Concat([]byte{msgPushPull}, header, nodes, data), nil
}

// admitsNode reports whether to pass a member of a full sync to memberlist.
func (g *guard) admitsNode(b []byte) bool {
	var n syncNode
	// The type of rumour for each state: alive, suspect, dead and left.
	kinds := []byte{msgAlive, msgSuspect, msgDead, msgDead}
	// A member must be encoded as a map. From a list, memberlist and the guard would read different
	// values for the same fields.
	const fixmap = 0x8 // the upper four bits of the first byte of a small map in msgpack
	err := codec.NewDecoderBytes(b, &msgpack).Decode(&n)
	switch {
	case err != nil || n.Name == "" || b[0]>>4 != fixmap:
		err = errUnreadable
	case n.State < 0 || n.State >= len(kinds):
		err = fmt.Errorf("invalid member state %d", n.State)
	default:
		err = g.checkIncarnation(rumour{kind: kinds[n.State], Node: n.Name, Incarnation: n.Incarnation})
	}
	if err != nil {
		g.logRejected("an invalid member in a full sync", err)
		return false
	}
	if n.State == int(memberlist.StateLeft) {
		return false // only a leave message with the member's secret counts
	}
	_, id := splitNodeName(n.Name)
	// If we know that this member has left, the sender does not. Mark its leave message as recent,
	// so that our answer to this sync carries it.
	_ = g.leaves.hasLeft(id) // only for that side effect
	return true
}
