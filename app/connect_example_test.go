package app_test

import (
	"context"
	"fmt"
	"io"
	"net"

	"peerlab.example/peerlab/app"
)

// serve echoes what it receives on each connection. In an application, the Start method runs serve
// in a goroutine.
func serve(l net.Listener) {
	for {
		conn, err := l.Accept()
		if err != nil {
			return // Stop has closed the listener
		}
		go func() {
			defer func() { _ = conn.Close() }()
			_, _ = io.Copy(conn, conn)
		}()
	}
}

func ExamplePeer_listen() {
	var peer app.Peer = newPair() // in an application, Start receives the peer
	l, err := peer.Listen("echo")
	if err != nil {
		fmt.Println(err)
		return
	}
	defer func() { _ = l.Close() }()
	go serve(l)

	conn, err := peer.Connect(context.Background(), "bob", "echo")
	if err != nil {
		fmt.Println(err) // bob is gone or does not run the application
		return
	}
	defer func() { _ = conn.Close() }()
	_, _ = io.WriteString(conn, "hello")
	answer := make([]byte, 5)
	_, _ = io.ReadFull(conn, answer)
	fmt.Printf("%s says %s\n", conn.RemoteAddr(), answer)
	// Output: bob/echo says hello
}

// Many libraries accept a function that dials an address. This dial function connects to members,
// with addresses such as bob/echo.
func ExamplePeer_connect() {
	var peer app.Peer = newPair()
	dial := func(ctx context.Context, address string) (net.Conn, error) {
		to, err := app.ParseAddr(address)
		if err != nil {
			return nil, err
		}
		return peer.Connect(ctx, to.Member, to.Service)
	}
	_, err := dial(context.Background(), "127.0.0.1:7000")
	fmt.Println(err)
	// Output: "127.0.0.1:7000" is not an address; expected member/service, such as ada/raft
}

func ExamplePeer_listenPacket() {
	var peer app.Peer = newPair()
	socket, err := peer.ListenPacket("dice")
	if err != nil {
		fmt.Println(err)
		return
	}
	defer func() { _ = socket.Close() }()
	_, _ = socket.WriteTo([]byte("six"), app.Addr{Member: "bob", Service: "dice"})
	packet := make([]byte, app.MaxPacket)
	n, from, _ := socket.ReadFrom(packet)
	fmt.Printf("%s says %s\n", from, packet[:n])
	// Output: bob/dice says six
}

func ExampleParseAddr() {
	addr, _ := app.ParseAddr("ada/raft")
	fmt.Println(addr.Member, addr.Service)
	// Output: ada raft
}

func ExampleAddr() {
	fmt.Println(app.Addr{Member: "ada", Service: "raft"})
	// Output: ada/raft
}

// pair is a peer that reaches itself under the name bob.
type pair struct {
	app.Peer
	conns   chan net.Conn
	packets chan []byte
}

func newPair() pair { return pair{conns: make(chan net.Conn, 1), packets: make(chan []byte, 1)} }

func (p pair) Listen(string) (net.Listener, error) { return pairListener{p}, nil }

func (p pair) Connect(_ context.Context, member, service string) (net.Conn, error) {
	near, far := net.Pipe()
	p.conns <- far
	return pairConn{near, app.Addr{Member: member, Service: service}}, nil
}

func (p pair) ListenPacket(string) (net.PacketConn, error) { return pairSocket{pair: p}, nil }

type pairListener struct{ pair }

func (l pairListener) Accept() (net.Conn, error) {
	if c, open := <-l.conns; open {
		return c, nil
	}
	return nil, net.ErrClosed
}

func (l pairListener) Close() error { close(l.conns); return nil }
func (pairListener) Addr() net.Addr { return app.Addr{} }

type pairConn struct {
	net.Conn
	remote net.Addr
}

func (c pairConn) RemoteAddr() net.Addr { return c.remote }

type pairSocket struct {
	net.PacketConn
	pair pair
}

func (s pairSocket) WriteTo(b []byte, _ net.Addr) (int, error) {
	s.pair.packets <- b
	return len(b), nil
}

func (s pairSocket) ReadFrom(b []byte) (int, net.Addr, error) {
	return copy(b, <-s.pair.packets), app.Addr{Member: "bob", Service: "dice"}, nil
}

func (pairSocket) Close() error { return nil }
