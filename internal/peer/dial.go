package peer

import (
	"context"
	"errors"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"peerlab.example/peerlab/internal/daemon"
)

// memberConn is the gRPC connection to a member. All applications share it.
type memberConn struct {
	*grpc.ClientConn
	calls int         // guarded by Peer.mu; the running calls of an onDemandConn
	idle  *time.Timer // guarded by Peer.mu; runs from the end of the last such call
}

// dial returns a gRPC connection to a member.
func (p *Peer) dial(name, addr string) (grpc.ClientConnInterface, error) {
	if !p.hasMembership() {
		return onDemandConn{p, name, addr}, nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	conn, err := p.connTo(addr)
	if err != nil {
		return nil, err
	}
	return conn.ClientConn, nil
}

// connTo returns the connection to an address, and makes it if needed. The caller holds mu.
func (p *Peer) connTo(addr string) (*memberConn, error) {
	if p.ctx.Err() != nil {
		return nil, errors.New("the peer is closed")
	}
	if p.conns[addr] == nil {
		conn, err := daemon.DialMember(p.faults, p.deps.Security, addr)
		if err != nil {
			return nil, err
		}
		p.conns[addr] = &memberConn{ClientConn: conn}
	}
	return p.conns[addr], nil
}

// disconnect closes the gRPC connections that match. match runs while mu is held.
func (p *Peer) disconnect(match func(addr string) bool) {
	var closing []*memberConn
	p.mu.Lock()
	for addr, conn := range p.conns {
		if match(addr) {
			closing = append(closing, conn)
			delete(p.conns, addr)
		}
	}
	p.mu.Unlock()
	for _, conn := range closing {
		_ = conn.Close() // this takes seconds if the member does not read
	}
}

// onDemandConn is a gRPC connection of a peer that runs without membership (gossip). Such a peer
// never learns that the other end is gone, and so would never close the connection. Instead, each
// call borrows the real connection, which is closed after idleAfter without calls.
type onDemandConn struct {
	peer       *Peer
	name, addr string
}

// addressed names the intended receiver in the call, because another peer may have its address now.
func (c onDemandConn) addressed(ctx context.Context) context.Context {
	return metadata.AppendToOutgoingContext(ctx, addresseeKey, c.peer.qualifiedName(c.name))
}

func (c onDemandConn) Invoke(ctx context.Context, method string, args, reply any, opts ...grpc.CallOption) error {
	conn, giveBack, err := c.borrow()
	if err != nil {
		return err
	}
	defer giveBack()
	return conn.Invoke(c.addressed(ctx), method, args, reply, opts...)
}

func (c onDemandConn) NewStream(
	ctx context.Context, desc *grpc.StreamDesc, method string, opts ...grpc.CallOption,
) (grpc.ClientStream, error) {
	conn, giveBack, err := c.borrow()
	if err != nil {
		return nil, err
	}
	finished := grpc.OnFinish(func(error) { giveBack() })
	stream, err := conn.NewStream(c.addressed(ctx), desc, method, append([]grpc.CallOption{finished}, opts...)...)
	if err != nil {
		giveBack()
	}
	return stream, err
}

// borrow returns the real connection. giveBack restarts its idle timer, and may be called twice.
func (c onDemandConn) borrow() (_ *memberConn, giveBack func(), err error) {
	p := c.peer
	p.mu.Lock()
	defer p.mu.Unlock()
	conn, err := p.connTo(c.addr)
	if err != nil {
		return nil, nil, err
	}
	conn.calls++
	return conn, sync.OnceFunc(func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		conn.calls--
		if conn.idle == nil {
			conn.idle = time.AfterFunc(idleAfter, func() {
				p.disconnect(func(addr string) bool { return p.conns[addr] == conn && conn.calls == 0 })
			})
		}
		conn.idle.Reset(idleAfter)
	}), nil
}
