package membership

import (
	"bytes"
	"crypto/cipher"
	"encoding/binary"
	"errors"
	"slices"
	"time"
)

// This is how gossip looks on the wire. Everything begins with a header that anyone can read: the
// label, which names the protocol version and the group, and one byte that says whether the rest is
// plain or sealed (encrypted). On a stream, the receiver first answers with the same byte.
// Then each side sends one message, with its size (4 bytes) in front.
//
// With keys, AES-GCM seals every text with a new random nonce. Its additional data keep an attacker
// from reusing the text elsewhere. They are a letter for the type of text, the earlier nonces of
// the same stream, and the label. The letters are p (packet), h (hello), a (answer), d (the
// dialer's message) and r (the receiver's message). In this overview, ‖ concatenates, and
// seal(x, text) has the additional data x ‖ label.
//
//	packet    seal("p", time ‖ receiver ‖ message)
//	stream    ->  hello  = seal("h", time)
//	          <-  answer = sealed ‖ seal("a" ‖ nonce of hello, "")
//	          ->  size ‖ seal("d" ‖ nonces of hello and answer, message)
//	          <-  the same with "r"
//
// The time (4 bytes) is the sender's clock in seconds. The receiver (8 bytes) is the end of the
// receiver's ID. IDs are new for each start, and each end of a stream contributes a nonce. So
// nobody can replay a recorded stream. A recorded packet works only at its receiver, until the
// receiver restarts or the time in the packet is older than maxAhead.
//
// Random nonces are safe for 2^32 uses of a key (NIST SP 800-38D). At 4 packets a second each, 500
// peers need 25 days for that. Labs that live longer should change their token (see
// docs/operations.md).
const (
	plain, sealed = 0, 1

	nonceSize, tagSize = 12, 16 // bytes
	timeSize           = 4      // bytes
	packetOverhead     = nonceSize + timeSize + idInName + tagSize

	// packetSize is memberlist's default. Such packets fit into an Ethernet frame.
	packetSize = 1400
)

// The letters for the types of sealed text.
const (
	letterPacket   = 'p'
	letterHello    = 'h'
	letterAnswer   = 'a'
	letterDialer   = 'd'
	letterReceiver = 'r'
)

// errEarlierPeer is for packets to an earlier peer at this address. They are normal for a while
// after a restart.
var errEarlierPeer = errors.New("packet for another peer")

// sealer encrypts and decrypts the gossip of one peer. Without keys, it only adds and checks the
// header.
type sealer struct {
	header []byte // without the byte for plain or sealed
	id     string // the end of the peer's ID
	keys   func() []cipher.AEAD
}

func newSealer(cfg Config, id string) *sealer {
	return &sealer{header: labelHeader(cfg.Group), id: id[len(id)-idInName:], keys: cfg.Keys}
}

// mode returns the byte after the label.
func (s *sealer) mode() byte {
	if s.keys == nil {
		return plain
	}
	return sealed
}

// maxPacketPayload returns how many bytes of a packet memberlist can use.
func (s *sealer) maxPacketPayload() int {
	const modeSize = 1
	n := packetSize - len(s.header) - modeSize
	if s.keys != nil {
		n -= packetOverhead
	}
	return n
}

// maxBroadcastSize is the size of the largest broadcast that fits into a packet. A larger one would
// wait for ever. memberlist wraps it in a compound message, with its length and its type in front.
func (s *sealer) maxBroadcastSize() int {
	const compoundHeader, messageLength, messageType = 2, 2, 1 // bytes
	return s.maxPacketPayload() - compoundHeader - messageLength - messageType
}

// additionalData returns the AEAD additional data of a sealed text: the letter for its type, the
// earlier nonces of its stream, and the label.
func (s *sealer) additionalData(letter byte, nonces ...[]byte) []byte {
	parts := append([][]byte{{letter}}, nonces...)
	return append(slices.Concat(parts...), s.header...)
}

// open returns the plain text and the key that opens it.
func (s *sealer) open(b, additionalData []byte) ([]byte, cipher.AEAD, error) {
	for _, key := range s.keys() {
		if text, err := key.Open(nil, nil, b, additionalData); err == nil {
			return text, key, nil
		}
	}
	return nil, nil, errOtherToken
}

// encodedNow returns the time of the machine in Unix seconds, as 4 bytes. The simulated clock skew
// of the command "lab clock" does not affect it.
func encodedNow() []byte {
	return binary.BigEndian.AppendUint32(nil, uint32(time.Now().Unix())) //nolint:gosec // fits until 2106
}

// checkTime checks the time at the beginning of b.
func checkTime(b []byte) error {
	sentAt := time.Unix(int64(binary.BigEndian.Uint32(b)), 0)
	if time.Until(sentAt).Abs() > maxAhead {
		return errOtherClock
	}
	return nil
}

// sealPacket returns a packet with the message for the peer with that name.
func (s *sealer) sealPacket(message []byte, to string) []byte {
	b := make([]byte, 0, len(s.header)+1+packetOverhead+len(message))
	b = append(b, s.header...)
	if s.keys == nil {
		return append(append(b, plain), message...)
	}
	text := slices.Concat(encodedNow(), make([]byte, idInName), message)
	receiver := to[max(0, len(to)-idInName):] // a node's name ends with its ID
	copy(text[timeSize:timeSize+idInName], receiver)
	return s.keys()[0].Seal(append(b, sealed), nil, text, s.additionalData(letterPacket))
}

func (s *sealer) openPacket(b []byte) ([]byte, error) {
	b, ok := bytes.CutPrefix(b, s.header)
	switch {
	case !ok:
		return nil, headerMismatch(b)
	case len(b) == 0:
		return nil, errNotGossip
	case b[0] != s.mode():
		return nil, errOnlyOneHasToken
	case b[0] == plain:
		return slices.Clone(b[1:]), nil // the caller uses its buffer again
	}
	text, _, err := s.open(b[1:], s.additionalData(letterPacket))
	switch {
	case err != nil:
		return nil, err
	case len(text) < timeSize+idInName:
		return nil, errNotGossip
	case string(text[timeSize:timeSize+idInName]) != s.id:
		return nil, errEarlierPeer
	}
	return text[timeSize+idInName:], checkTime(text)
}
