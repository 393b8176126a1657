package membership

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"hash/maphash"
	"iter"

	"github.com/hashicorp/go-msgpack/v2/codec"
)

// Types of messages in memberlist's wire protocol (net.go, v0.7.0).
const (
	msgPing     = 0
	msgAck      = 2
	msgSuspect  = 3
	msgAlive    = 4
	msgDead     = 5
	msgPushPull = 6
	msgCompound = 7
	msgUser     = 8
	msgCompress = 9
	msgCRC      = 12
	msgError    = 13
	msgLabel    = 244
)

// msgpack encodes the fields of a message, by their names.
var msgpack codec.MsgpackHandle

var seed = maphash.MakeSeed()

// fingerprint identifies a message in a cache. The seed is random, so that nobody can make two
// messages with the same fingerprint.
func fingerprint(message []byte) uint64 { return maphash.Bytes(seed, message) }

// messages yields the messages in a packet. The packet may begin with a checksum (4 bytes). A
// compound message has a count (1 byte), as many lengths (2 bytes each), and the messages.
func messages(b []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		b = trimChecksum(b)
		const headerSize, lengthSize = 2, 2 // the header is the type and the count
		if len(b) < headerSize || b[0] != msgCompound {
			yield(b)
			return
		}
		count := int(b[1])
		end := headerSize + count*lengthSize
		if len(b) < end {
			return
		}
		lengths, rest := b[headerSize:end], b[end:]
		for ; len(lengths) > 0; lengths = lengths[lengthSize:] {
			size := int(binary.BigEndian.Uint16(lengths))
			if size > len(rest) || !yield(rest[:size]) {
				return
			}
			rest = rest[size:]
		}
	}
}

// trimChecksum removes the checksum at the beginning of a packet, if it has a correct one.
func trimChecksum(b []byte) []byte {
	const headerSize = 1 + crc32.Size // msgCRC and the checksum
	if len(b) <= headerSize || b[0] != msgCRC {
		return b
	}
	checksum, body := binary.BigEndian.Uint32(b[1:]), b[headerSize:]
	if crc32.ChecksumIEEE(body) != checksum {
		return b
	}
	return body
}

// rumour is SWIM's alive, suspect or dead message about a member. A peer gossips only those that it
// has accepted. The exported fields have the names of memberlist's messages.
type rumour struct {
	kind        byte // msgSuspect, msgAlive or msgDead
	Node        string
	Incarnation uint32
	From        string // the peer that suspects it or declares it dead
}

var errUnreadable = errors.New("malformed message")

func decodeRumour(b []byte) (rumour, error) {
	r := rumour{kind: b[0]}
	if codec.NewDecoderBytes(b[1:], &msgpack).Decode(&r) != nil {
		return rumour{}, errUnreadable
	}
	return r, nil
}
