package membership

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"time"

	"github.com/hashicorp/memberlist"
	"google.golang.org/protobuf/proto"

	"peerlab.example/peerlab/app"
	membershipv1 "peerlab.example/peerlab/proto/peerlab/membership/v1"
)

// idInName is how many bytes of the receiver's ID an encrypted packet carries, so that no other
// peer accepts it. They are the last bytes of the ID, and so also of the name that nodeName
// returns.
const idInName = 8

// nodeName returns the name of a node in memberlist. It contains the ID, so nobody can announce a
// known node with another ID. The name also changes with each restart, because memberlist rejects a
// known name at another address.
func nodeName(name, id string) string { return name + "~" + id }

// splitNodeName is the reverse of nodeName.
func splitNodeName(node string) (name, id string) {
	end := max(0, strings.LastIndexByte(node, '~'))
	return node[:end], strings.TrimPrefix(node[end:], "~")
}

// encodeMeta checks and encodes what a member announces about itself, which memberlist gossips as
// the node's metadata. memberlist would panic if it were too large. The announcement includes a
// proof, which is a hash of the random part of secret. A member's ID is a hash of that proof and of
// its addresses, so others can verify the addresses.
func encodeMeta(m app.Member, secret []byte) ([]byte, error) {
	if err := checkMember(m); err != nil {
		return nil, fmt.Errorf("announce: %w", err)
	}
	b, err := proto.Marshal(&membershipv1.Meta{
		RpcAddr: m.RPCAddr, JoinedAt: m.JoinedAt.UnixNano(), Apps: m.Apps, Proof: proofOf(secret),
	})
	if err == nil && len(b) > memberlist.MetaMaxSize {
		err = fmt.Errorf("announcement of %d bytes (name, address, applications); the limit is %d: %w", len(b), memberlist.MetaMaxSize, ErrTooLarge)
	}
	return b, err
}

// decodeMeta converts a live node of memberlist to a member, and checks what the node sent.
func decodeMeta(n *memberlist.Node) (app.Member, error) {
	var meta membershipv1.Meta
	if err := proto.Unmarshal(n.Meta, &meta); err != nil {
		return app.Member{}, err
	}
	name, id := splitNodeName(n.Name)
	m := app.Member{
		ID: id, Name: name, Addr: n.Address(), RPCAddr: meta.GetRpcAddr(),
		State: app.Alive, JoinedAt: time.Unix(0, meta.GetJoinedAt()), Apps: meta.GetApps(),
	}
	if idAt(m.Addr, m.RPCAddr, meta.GetProof()) != m.ID {
		return m, fmt.Errorf("addresses %s and %q are invalid for member %q", m.Addr, m.RPCAddr, m.Name)
	}
	return m, checkMember(m)
}

func checkMember(m app.Member) error {
	_, err := netip.ParseAddrPort(m.Addr)
	errs := []error{err, checkText("name", m.Name, maxName), checkText("address", m.RPCAddr, maxRPCAddr)}
	if len(m.Apps) > maxApps {
		errs = append(errs, fmt.Errorf("%d applications", len(m.Apps)))
	}
	for _, a := range m.Apps {
		errs = append(errs, checkText("application", a, maxName))
	}
	return errors.Join(errs...)
}
