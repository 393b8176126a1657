package membership

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net"
	"runtime/debug"
	"strings"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/memberlist"
)

// This file tells a peer why its gossip is rejected. Every packet and stream begins with a label
// such as "peerlab2/default": the version of the protocol and the name of the group. From the label
// and the encryption, the receiver can tell a wrong version, group or token apart.

// protocol is the version of gossip. Raise it if earlier versions would misunderstand a change.
const protocol = 2

// labelHeader is the label as memberlist writes it (label.go, v0.7.0). All versions can read it.
func labelHeader(group string) []byte {
	l := fmt.Sprintf("peerlab%d/%s", protocol, group)
	return append([]byte{msgLabel, byte(len(l))}, l...) //nolint:gosec // maxGroup is shorter
}

// rejection says why a packet or stream from outside the group is rejected.
type rejection struct {
	// reason is for our own log. In it, "it" means the rejected peer.
	reason string
	// answer is sent to the rejected peer, where "it" then means us. If it is empty, reason is
	// sent.
	answer string
}

func (r *rejection) Error() string { return r.reason }

var (
	errNotGossip       = &rejection{reason: "it does not use peerlab's gossip protocol"}
	errOtherGroup      = &rejection{reason: "it belongs to another group"}
	errOtherToken      = &rejection{reason: "it uses another token"}
	errOnlyOneHasToken = &rejection{reason: "only one of the two peers has a token"}
	errOtherClock      = &rejection{reason: fmt.Sprintf("its clock differs by more than %s", maxAhead)}

	errOtherVersion = &rejection{
		reason: "it runs another version of peerlab; this group needs " + thisVersion(),
		answer: "it runs " + thisVersion() + ", but this peer runs another version; use the same version for all peers",
	}
)

// thisVersion names this version as "peerlab version" does.
func thisVersion() string {
	v := "(unknown)"
	if info, ok := debug.ReadBuildInfo(); ok {
		v = info.Main.Version
	}
	return fmt.Sprintf("peerlab %s with gossip protocol %d", v, protocol)
}

// headerMismatch returns why b does not begin with the header of this group.
func headerMismatch(b []byte) *rejection {
	_, label, err := memberlist.RemoveLabelHeaderFromPacket(b)
	version, _, labelled := strings.Cut(label, "/")
	switch {
	case err != nil || !labelled || !strings.HasPrefix(version, "peerlab"):
		return errNotGossip
	case version != fmt.Sprintf("peerlab%d", protocol):
		return errOtherVersion
	}
	return errOtherGroup
}

// send tells the other end of a stream why it is rejected. memberlist has a message for that
// (errMsg in its net.go, v0.7.0), so peers of all versions understand it.
func (r *rejection) send(c net.Conn) {
	if r == errNotGossip {
		return
	}
	var body []byte
	_ = codec.NewEncoderBytes(&body, &msgpack).Encode(remoteError{Error: cmp.Or(r.answer, r.reason)}) // it cannot fail
	_, _ = c.Write(append([]byte{msgError}, body...))
	_, _ = io.Copy(io.Discard, c) // closing a connection with unread data could destroy the answer
}

// remoteError is the body of msgError.
type remoteError struct{ Error string }

// readRejection reads what send wrote, after the first byte.
func readRejection(first byte, c io.Reader) error {
	var e remoteError
	const longest = 1 << 10 // bytes; anyone may answer
	if first != msgError || codec.NewDecoder(io.LimitReader(c, longest), &msgpack).Decode(&e) != nil {
		return errNotGossip
	}
	return errors.New(e.Error)
}

// logRejection counts, logs and returns the rejection that err contains. It returns nil for other
// errors.
func (t *transport) logRejection(from net.Addr, err error) *rejection {
	why, ok := errors.AsType[*rejection](err)
	if ok {
		t.strangers.add(why.reason).Stringer("from", from).Msg("gossip refused: " + why.reason)
	}
	return why
}
