package probe

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"sync/atomic"
	"time"
)

const (
	port        = ":4000"
	discardPort = ":4001"
	patience    = time.Second
)

// Sockets answers the requests that begin with "socket-". They need no members.
type Sockets struct {
	packets net.PacketConn
	caller  atomic.Value // the address of the latest ping
	pongs   chan struct{}
	conn    net.Conn
	discard net.PacketConn // nobody reads it
}

// Call answers "listen", "ping-HOST", "ping-back", "dial-HOST", "ask", "echo", "ended",
// "discard" or "burst-HOST".
func (s *Sockets) Call(request string) (err error) {
	switch verb, host, _ := strings.Cut(request, "-"); {
	case verb == "listen":
		return s.listen()
	case request == "ping-back":
		return s.ping(s.caller.Load().(net.Addr))
	case verb == "ping":
		to, err := net.ResolveUDPAddr("udp4", host+port)
		if err != nil {
			return err
		}
		return s.ping(to)
	case verb == "discard":
		s.discard, err = net.ListenPacket("udp4", discardPort)
		return err
	case verb == "burst":
		return burst(host)
	case verb == "dial":
		s.conn, err = (&net.Dialer{Timeout: patience, KeepAlive: -1}).Dial("tcp4", host+port)
		return err
	case verb == "ended":
		_ = s.conn.SetDeadline(time.Now().Add(patience))
		_, err = s.conn.Read([]byte{0})
		return must(err != nil && !os.IsTimeout(err), "the connection is open")
	case verb == "echo": // it takes one read for the whole reply
		message := make([]byte, 100)
		_ = s.conn.SetDeadline(time.Now().Add(patience))
		_, _ = s.conn.Write(message) // if this fails, so does the read
		n, _ := s.conn.Read(message)
		return must(n == len(message), "the reply is incomplete")
	case verb == "ask":
		_ = s.conn.SetDeadline(time.Now().Add(30 * patience))
		if _, err = s.conn.Write([]byte{1}); err == nil {
			_, err = s.conn.Read([]byte{0})
		}
		return err
	}
	return fmt.Errorf("unknown request %q", request)
}

// listen answers pings, and echoes connections.
func (s *Sockets) listen() error {
	if s.packets != nil { // an earlier trial of the suite has asked for it
		return nil
	}
	l, err := net.Listen("tcp4", port)
	if err == nil {
		s.packets, err = net.ListenPacket("udp4", port)
	}
	if err != nil {
		return err
	}
	s.pongs = make(chan struct{}, 100)
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			go io.Copy(c, struct{ io.Reader }{c})
		}
	}()
	go func() {
		b := make([]byte, 4)
		for _, from, err := s.packets.ReadFrom(b); err == nil; _, from, err = s.packets.ReadFrom(b) {
			if string(b) == "pong" {
				s.pongs <- struct{}{}
				continue
			}
			s.caller.Store(from)
			_, _ = s.packets.WriteTo([]byte("pong"), from)
		}
	}()
	return nil
}

// burst sends 100 packets of 1000 bytes to the socket "discard" of a host.
func burst(host string) error {
	conn, err := net.Dial("udp4", host+discardPort)
	if err != nil {
		return err
	}
	defer conn.Close()
	for range 100 {
		if _, err := conn.Write(make([]byte, 1000)); err != nil {
			return err
		}
	}
	return nil
}

func (s *Sockets) ping(to net.Addr) error {
	for len(s.pongs) > 0 { // late ones
		<-s.pongs
	}
	if _, err := s.packets.WriteTo([]byte("ping"), to); err != nil {
		return err
	}
	select {
	case <-s.pongs:
		return nil
	case <-time.After(patience):
		return errors.New("no pong")
	}
}
