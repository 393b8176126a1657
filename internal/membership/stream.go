package membership

import (
	"bytes"
	"context"
	"crypto/cipher"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"slices"
	"sync"
	"time"
)

// This file wraps the TCP connections ("streams") of memberlist. A handshake checks that both ends
// belong to the same group. If the group has keys, the dialer sends an encrypted hello, and the
// other end an encrypted answer. Then each end sends one message, usually a full sync of its state.
//
// The AES-GCM additional data of each part begin with a letter, so that no part can be replayed as
// another. The hello, the answer, and the two messages each have their own letter.
//
// The keys are derived from the token, the group's shared secret. Seal takes a nil nonce, because
// these ciphers pick a random one and put it before the ciphertext.

const (
	// maxStreamMessage is the size of the largest message on a stream: a full sync with 5,000
	// members and as much data as a group may have.
	maxStreamMessage = 8 << 20
	// maxReceivingBytes limits the total size of the messages that all streams receive at the same
	// time. memberlist handles 128 full syncs at once, and most have less than 1 MiB.
	maxReceivingBytes = 128 << 20
)

// dial performs the handshake of an outgoing stream.
func (s *sealer) dial(c net.Conn) (*stream, error) {
	var key cipher.AEAD
	var hello []byte
	if s.keys != nil {
		key = s.keys()[0]
		hello = key.Seal(nil, nil, encodedNow(), s.additionalData(letterHello))
	}
	if _, err := c.Write(slices.Concat(s.header, []byte{s.mode()}, hello)); err != nil {
		return nil, err
	}
	first := make([]byte, 1)
	if _, err := io.ReadFull(c, first); err != nil {
		return nil, err
	}
	if first[0] != s.mode() {
		return nil, readRejection(first[0], c)
	}
	if key == nil {
		return &stream{Conn: c, outbound: true}, nil
	}
	answer := make([]byte, key.Overhead())
	if _, err := io.ReadFull(c, answer); err != nil {
		return nil, err
	}
	if _, err := key.Open(nil, nil, answer, s.additionalData(letterAnswer, hello[:nonceSize])); err != nil {
		return nil, errOtherToken
	}
	return s.stream(c, key, letterDialer, letterReceiver, hello, answer), nil
}

// accept performs the handshake of an incoming stream.
func (s *sealer) accept(c net.Conn) (*stream, error) {
	if err := s.readHeader(c); err != nil {
		return nil, err
	}
	if s.keys == nil {
		_, err := c.Write([]byte{plain})
		return &stream{Conn: c}, err
	}
	hello := make([]byte, nonceSize+timeSize+tagSize)
	if _, err := io.ReadFull(c, hello); err != nil {
		return nil, err
	}
	text, key, err := s.open(hello, s.additionalData(letterHello))
	if err == nil {
		err = checkTime(text)
	}
	if err != nil {
		return nil, err
	}
	answer := key.Seal([]byte{sealed}, nil, nil, s.additionalData(letterAnswer, hello[:nonceSize]))
	if _, err := c.Write(answer); err != nil {
		return nil, err
	}
	return s.stream(c, key, letterReceiver, letterDialer, hello, answer[1:]), nil
}

// readHeader reads the label and the mode at the beginning of a stream, and checks them.
func (s *sealer) readHeader(c net.Conn) error {
	// The header is msgLabel, the length of the label, the label, and the mode.
	const labelStart, maxLabel, modeSize = 2, 255, 1
	header := make([]byte, labelStart, labelStart+maxLabel+modeSize)
	if _, err := io.ReadFull(c, header); err != nil {
		return err
	}
	if header[0] != msgLabel {
		return errNotGossip
	}
	labelEnd := labelStart + int(header[1])
	header = header[:labelEnd+modeSize]
	if _, err := io.ReadFull(c, header[labelStart:]); err != nil {
		return err
	}
	switch {
	case !bytes.Equal(header[:labelEnd], s.header):
		return headerMismatch(header[:labelEnd])
	case header[labelEnd] != s.mode():
		return errOnlyOneHasToken
	}
	return nil
}

// stream returns an encrypted stream after its handshake. out and in are the letters of the
// outgoing and the incoming message.
func (s *sealer) stream(c net.Conn, key cipher.AEAD, out, in byte, hello, answer []byte) *stream {
	return &stream{
		Conn: c, key: key, outbound: out == letterDialer,
		out: s.additionalData(out, hello[:nonceSize], answer[:nonceSize]),
		in:  s.additionalData(in, hello[:nonceSize], answer[:nonceSize]),
	}
}

// stream carries one message of memberlist in each direction.
type stream struct {
	net.Conn
	t               *transport
	outbound        bool          // whether this peer opened the stream
	cancelAutoClose func() bool   // stops the transport from closing Conn at its shutdown
	key             cipher.AEAD   // nil without encryption
	out, in         []byte        // additional data of the messages
	message         *bytes.Reader // from the other end; nil before the first Read
}

// Write sends a message. memberlist writes each message with a single call.
func (s *stream) Write(b []byte) (int, error) {
	body := b
	if s.key != nil {
		body = s.key.Seal(nil, nil, b, s.out)
	}
	size := binary.BigEndian.AppendUint32(nil, uint32(len(body))) //nolint:gosec // memberlist has no larger messages
	s.t.traffic.StreamBytesSent.Add(int64(len(body)))
	_, err := s.Conn.Write(append(size, body...))
	return len(b), err
}

// Read returns the message of the other end, once it is complete and checked. Without the check,
// memberlist would allocate memory for as many members as the message claims to have.
func (s *stream) Read(b []byte) (int, error) {
	if s.message == nil {
		m, err := s.receive()
		if err != nil {
			return 0, err
		}
		s.message = bytes.NewReader(m)
	}
	return s.message.Read(b)
}

func (s *stream) receive() ([]byte, error) {
	var size [4]byte
	if _, err := io.ReadFull(s.Conn, size[:]); err != nil {
		return nil, err
	}
	n := int(binary.BigEndian.Uint32(size[:]))
	if n > maxStreamMessage {
		return nil, errTooLong
	}
	s.t.guard.budget.reserve(s, n)
	var body bytes.Buffer // it grows only as fast as the bytes arrive
	if _, err := io.CopyN(&body, s.Conn, int64(n)); err != nil {
		return nil, err
	}
	s.t.traffic.StreamBytesReceived.Add(int64(n))
	text := body.Bytes()
	if s.key != nil {
		var err error
		if text, err = s.key.Open(nil, nil, text, s.in); err != nil {
			return nil, errChanged
		}
	}
	return s.t.guard.filterStreamMessage(text)
}

// Close closes the stream. memberlist answers a full sync before it adds the members in it, so the
// answer does not prove that the other end knows us. The close does, in all versions of peerlab:
// the accepting end closes only after it has added the members, and a joining peer waits for that.
func (s *stream) Close() error {
	g := s.t.guard
	g.budget.release(s)
	switch {
	case s.message == nil: // no message has arrived, so there is nothing to wait for
	case !s.outbound:
		ctx, cancel := context.WithTimeout(g.ctx, answerTimeout)
		g.awaitQueue(ctx) // now the view has the members, too
		cancel()
	case g.joining.Load():
		_ = s.SetReadDeadline(time.Now().Add(answerTimeout))
		_, _ = s.Conn.Read(make([]byte, 1)) // returns when the other end closes
	}
	s.cancelAutoClose()
	return s.Conn.Close()
}

var (
	errTooLong = errors.New("a message on a stream is too long")
	errChanged = errors.New("a message was changed in transit")
)

// receiveBudget limits the total size of the messages that all streams are receiving. Above
// maxReceivingBytes, it closes the stream with the largest message, so that small ones get through.
type receiveBudget struct {
	mu    sync.Mutex
	sizes map[*stream]int // guarded by mu
}

func (b *receiveBudget) reserve(s *stream, size int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.sizes[s] = size
	total, largest := 0, s
	for o, size := range b.sizes {
		total += size
		if size > b.sizes[largest] {
			largest = o
		}
	}
	if total > maxReceivingBytes {
		delete(b.sizes, largest)
		_ = largest.Conn.Close() // receive then fails, and memberlist closes the stream
	}
}

func (b *receiveBudget) release(s *stream) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.sizes, s)
}
