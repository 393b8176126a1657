package supervisor

import (
	"io"
	"net"
	"sync"
)

// Chunk is a message with data of a connection.
type Chunk interface{ GetData() []byte }

// Relay copies data in both directions between a connection and a gRPC stream, which send and
// receive access. It returns when one of them has ended, and closes the connection. When the stream
// has ended, the returned channel gets the error from receive.
func Relay[C Chunk](conn net.Conn, send func([]byte) error, receive func() (C, error)) <-chan error {
	received := make(chan error, 1)
	go func() { // until the stream ends
		defer func() { _ = conn.Close() }()
		for {
			chunk, err := receive()
			if err != nil {
				received <- err
				return
			}
			_, _ = conn.Write(chunk.GetData()) // after a failure, the stream ends soon
		}
	}()
	_, _ = io.Copy(&sender{send}, conn) // the other end learns only that the stream ends
	_ = conn.Close()
	return received
}

// sender is a writer that sends messages.
type sender struct{ send func([]byte) error }

func (s *sender) Write(b []byte) (int, error) { return len(b), s.send(b) }

// singleConnListener accepts a single connection.
type singleConnListener struct {
	conns chan net.Conn
	addr  net.Addr
	close sync.Once
}

func newListener(conn net.Conn) *singleConnListener {
	l := &singleConnListener{conns: make(chan net.Conn, 1), addr: conn.LocalAddr()}
	l.conns <- conn
	return l
}

func (l *singleConnListener) Accept() (net.Conn, error) {
	if conn, ok := <-l.conns; ok {
		return conn, nil
	}
	return nil, net.ErrClosed
}

func (l *singleConnListener) Close() error {
	l.close.Do(func() { close(l.conns) })
	return nil
}

func (l *singleConnListener) Addr() net.Addr { return l.addr }
