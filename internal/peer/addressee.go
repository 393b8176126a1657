package peer

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"hash/crc32"
	"io"
	"net"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/network"
)

// A peer can run without the membership protocol. Then nobody tells it when another peer stops, and
// an unrelated peer may take over that address. So all traffic names its addressee, by group and
// name, and other peers reject it:
//
//   - a plain connection in its hello, the first message;
//   - a gRPC call in the header addresseeKey;
//   - a packet through its encryption or, if the group has no token, in a tag at its start.
//
// "Old" peers, those of release 7e9205a5, name no addressee. Their traffic is accepted.

const addresseeKey = "peerlab-to-bin"

var errWrongAddressee = status.Error(codes.NotFound, "the addressed member no longer runs there")

// qualifiedName returns "GROUP NAME", which identifies a peer of this group. A group's name has no
// spaces.
func (p *Peer) qualifiedName(name string) string { return p.cfg.Group + " " + name }

// checkAddressee rejects a gRPC call that is meant for another peer.
func (p *Peer) checkAddressee(header metadata.MD) error {
	if to := header.Get(addresseeKey); len(to) > 0 && to[len(to)-1] != p.qualifiedName(p.Name()) {
		return errWrongAddressee
	}
	return nil
}

// packetTag returns the beginning of a packet for a peer. No other packet begins with 0.
func (p *Peer) packetTag(name string) []byte {
	return binary.BigEndian.AppendUint32([]byte{0}, crc32.ChecksumIEEE([]byte(p.qualifiedName(name))))
}

// errOldPeer is returned by whoIsAt for a peer of 7e9205a5.
var errOldPeer = errors.New("the peer's version is too old to report its identity")

// whoIsAt asks an address for the peer of this group that runs there without membership.
func (p *Peer) whoIsAt(ctx context.Context, addr string) (app.Member, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	c, err := p.dialMember(ctx, network.RPC, app.Member{RPCAddr: addr}, hello{Who: true})
	if status.Code(err) == codes.PermissionDenied {
		err = errOldPeer
	}
	if err != nil {
		return app.Member{}, err
	}
	context.AfterFunc(ctx, func() { _ = c.Close() })
	var who identity
	if err := json.NewDecoder(io.LimitReader(c, maxHello)).Decode(&who); err != nil {
		return app.Member{}, err
	}
	m, err := p.liveMember(who.ID)
	m.JoinedAt = who.JoinedAt
	return m, err
}

// identity is the answer to hello.Who.
type identity struct {
	ID       string    `json:"id"`
	JoinedAt time.Time `json:"joined_at"`
}

func (p *Peer) sendIdentity(c net.Conn) error {
	self := p.self()
	return errors.Join(json.NewEncoder(c).Encode(identity{self.ID, self.JoinedAt}), c.Close())
}

// A peer of release 7e9205a5 drops tagged packets. So a sender probes the version of each receiver,
// and keeps copies of its packets until it knows, to resend them without a tag. The numbers of
// receivers and of copies are limited, because an attacker can invent IDs.
const maxProbedReceivers, maxPacketCopies = 4096, 64

// receiverVersion is the result of probing the peer at an address.
type receiverVersion struct {
	answered, old bool
	copies        [][]byte
}

// tagPacket puts the receiver's tag before a packet, unless the receiver is too old for tags.
func (p *Peer) tagPacket(s *sharedSocket, to app.Member, text []byte) []byte {
	if !p.deps.SameBuild && p.knownAsOld(s, to.RPCAddr, text) {
		return text
	}
	return append(p.packetTag(to.Name), text...)
}

// knownAsOld reports whether the peer at an address is known to drop tagged packets. The first call
// starts a probe. Until that ends, knownAsOld returns false and keeps a copy of the packet.
func (p *Peer) knownAsOld(s *sharedSocket, addr string, text []byte) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := s.receivers[addr]
	if r == nil {
		if len(s.receivers) == maxProbedReceivers || p.ctx.Err() != nil {
			return false
		}
		r = &receiverVersion{}
		s.receivers[addr] = r
		p.goroutines.Go(func() { p.probeReceiver(s, addr, r) })
	}
	if !r.answered && len(r.copies) < maxPacketCopies {
		r.copies = append(r.copies, text)
	}
	return r.old
}

// probeReceiver finds out whether a receiver is old, and if so, resends the kept packets without a
// tag. It forgets the result after a while, because the peer may be replaced.
func (p *Peer) probeReceiver(s *sharedSocket, addr string, r *receiverVersion) {
	_, err := p.whoIsAt(p.ctx, addr)
	old := errors.Is(err, errOldPeer)
	s.mu.Lock()
	copies := r.copies
	*r = receiverVersion{answered: true, old: old}
	s.mu.Unlock()
	cacheFor := idleAfter
	if old {
		for _, text := range copies {
			_, _ = s.Send(network.Packets, text, addr) // packets can be lost
		}
	} else if err != nil {
		cacheFor = time.Second
	}
	_ = sleep.For(p.ctx, cacheFor)
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.receivers, addr)
}
