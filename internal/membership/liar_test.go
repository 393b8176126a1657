package membership

import (
	"bytes"
	"context"
	"encoding/binary"
	"io"
	"math"
	"net"
	"net/netip"
	"time"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"google.golang.org/protobuf/proto"

	"peerlab.example/peerlab/internal/network"
	membershipv1 "peerlab.example/peerlab/proto/peerlab/membership/v1"
)

// liar is a host that knows the name of the group and speaks the protocol of memberlist, but sends
// false messages.
type liar struct {
	lab  *lab
	host network.Network
	pc   net.PacketConn
}

func (l *lab) liar() *liar {
	l.t.Helper()
	h := l.net.Host("10.66.6.6")
	pc, err := h.ListenPacket(l.t.Context(), "10.66.6.6:666")
	if err != nil {
		l.t.Fatal(err)
	}
	l.t.Cleanup(func() { _ = pc.Close() })
	return &liar{lab: l, host: h, pc: pc}
}

// labelled adds the header of the group to a packet.
func labelled(b []byte) []byte { return append(append(labelHeader("default"), plain), b...) }

// pack encodes a message of memberlist.
func pack(kind byte, fields any) []byte {
	out := bytes.NewBuffer([]byte{kind})
	_ = codec.NewEncoder(out, &codec.MsgpackHandle{}).Encode(fields)
	return out.Bytes()
}

// tell sends a packet to each of the peers.
func (x *liar) tell(message []byte, to ...*peer) {
	x.lab.t.Helper()
	for _, p := range to {
		if _, err := x.pc.WriteTo(labelled(message), net.UDPAddrFromAddrPort(netip.MustParseAddrPort(p.Addr()))); err != nil {
			x.lab.t.Error(err)
		}
	}
}

// stream opens a stream to a peer, writes a message, and returns the answer.
func (x *liar) stream(message []byte, to *peer) []byte {
	x.lab.t.Helper()
	ctx, cancel := context.WithTimeout(x.lab.t.Context(), time.Second)
	defer cancel()
	c, err := x.host.Dial(ctx, network.Streams, to.Addr())
	if err != nil {
		x.lab.t.Error(err)
		return nil
	}
	defer func() { _ = c.Close() }()
	_ = c.SetDeadline(time.Now().Add(time.Second))
	_, _ = c.Write(labelled(nil))
	_, _ = io.ReadFull(c, make([]byte, 1)) // the peer accepts the stream
	_, _ = c.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(message))), message...))
	var size [4]byte
	_, _ = io.ReadFull(c, size[:])
	answer, _ := io.ReadAll(io.LimitReader(c, int64(binary.BigEndian.Uint32(size[:]))))
	return answer
}

// accusation has the fields of memberlist's suspect and dead messages.
type accusation struct {
	Incarnation uint32
	Node, From  string
}

// announcement has the fields of memberlist's alive message.
type announcement struct {
	Incarnation uint32
	Node        string
	Addr        []byte
	Port        uint16
	Meta        []byte
	Vsn         []byte
}

// announce returns the announcement of the peer with another incarnation.
func (p *peer) announce(incarnation uint32) announcement {
	at := netip.MustParseAddrPort(p.Addr())
	return announcement{incarnation, nodeName(p.cfg.Name, p.id), at.Addr().AsSlice(), at.Port(), delegate{p.Peer}.NodeMeta(0), versions[:]}
}

// ghost returns the announcement of a member that does not exist.
func ghost(incarnation uint32) announcement {
	a := invent("ghost", 0, time.Unix(0, 1))
	a.Incarnation = incarnation
	return a
}

// invent returns the announcement of a member that does not exist. Each number gives another ID.
func invent(name string, number uint32, joined time.Time) announcement {
	secret := binary.BigEndian.AppendUint32(make([]byte, randomPart-4), number)
	secret = append(secret, "10.66.6.7:8 10.66.6.7:9"...)
	meta, _ := proto.Marshal(&membershipv1.Meta{RpcAddr: "10.66.6.7:8", JoinedAt: joined.UnixNano(), Proof: proofOf(secret)})
	return announcement{1, nodeName(name, idOf(secret)), []byte{10, 66, 6, 7}, 9, meta, versions[:]}
}

// gossiped returns a broadcast in the name of the peer.
func gossiped(g *membershipv1.Gossip, from *peer) []byte {
	g.Origin = from.id
	b, _ := proto.Marshal(g)
	return append([]byte{msgUser}, b...)
}

// seconds returns the highest incarnation that is plausible now.
func seconds() uint32 { return uint32(time.Now().Unix()) }

// lies are messages about a member that must not harm it.
var lies = map[string]func(victim *peer) []byte{
	"dead, highest incarnation":              func(p *peer) []byte { return pack(msgDead, p.accused(math.MaxUint32)) },
	"dead, second-highest incarnation":       func(p *peer) []byte { return pack(msgDead, p.accused(math.MaxUint32-1)) },
	"dead, highest plausible incarnation":    func(p *peer) []byte { return pack(msgDead, p.accused(seconds())) },
	"suspect, highest incarnation":           func(p *peer) []byte { return pack(msgSuspect, p.accused(math.MaxUint32)) },
	"suspect, highest plausible incarnation": func(p *peer) []byte { return pack(msgSuspect, p.accused(seconds())) },
	"alive, highest incarnation":             func(p *peer) []byte { return pack(msgAlive, p.announce(math.MaxUint32)) },
	"alive, highest plausible incarnation":   func(p *peer) []byte { return pack(msgAlive, p.announce(seconds()+300)) },
	"alive, with other data": func(p *peer) []byte {
		a := p.announce(seconds())
		a.Meta, _ = proto.Marshal(&membershipv1.Meta{RpcAddr: p.cfg.rpcAddr, JoinedAt: 1, Proof: proofOf(p.secret)})
		return pack(msgAlive, a)
	},
	"memberlist's leave message": func(p *peer) []byte {
		a := p.accused(seconds())
		a.From = a.Node
		return pack(msgDead, a)
	},
	"leave message without a secret": func(p *peer) []byte {
		return gossiped(&membershipv1.Gossip{What: &membershipv1.Gossip_Leave{Leave: &membershipv1.Leave{Id: p.id}}}, p)
	},
	"leave message with a wrong secret": func(p *peer) []byte {
		return gossiped(&membershipv1.Gossip{What: &membershipv1.Gossip_Leave{Leave: &membershipv1.Leave{Id: p.id, Secret: make([]byte, 16)}}}, p)
	},
	"broadcast with the highest sequence number": func(p *peer) []byte {
		return gossiped(&membershipv1.Gossip{Seq: math.MaxUint64, What: &membershipv1.Gossip_Data{Data: &membershipv1.Data{App: "lie"}}}, p)
	},
	"a false namesake": func(p *peer) []byte {
		return pack(msgAlive, invent(p.cfg.Name, 0, time.Now()))
	},
	"dead, in nested compound messages": func(p *peer) []byte {
		inner := pack(msgDead, p.accused(math.MaxUint32))
		inner = append([]byte{msgCompound, 1, 0, byte(len(inner))}, inner...)
		return append([]byte{msgCompound, 1, 0, byte(len(inner))}, inner...)
	},
}

func (p *peer) accused(incarnation uint32) accusation {
	return accusation{incarnation, nodeName(p.cfg.Name, p.id), "ghost~1234"}
}
