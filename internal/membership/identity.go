package membership

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"strings"

	"github.com/google/uuid"
)

// Members do not sign messages. Instead, hashes prove that a member owns its addresses, and that a
// leave message comes from the member itself. The ID of a member is a chain of hashes:
//
//	ID = hash(gossip address, hash(gRPC address, hash(random bytes)))
//
// A member announces its addresses and the innermost hash. Other members compute the ID from them.
// A member that leaves reveals its secret: the random bytes and both addresses. Every member can
// check announcements and secrets, and pass them on.

// randomPart is how many bytes of a secret are random.
const randomPart = 16

func newSecret(rpcAddr, addr string) []byte {
	random := make([]byte, randomPart)
	_, _ = rand.Read(random) // it never fails
	return append(random, rpcAddr+" "+addr...)
}

// idOf returns the ID that belongs to a secret. An attacker may have sent the secret, so any bytes
// are possible.
func idOf(secret []byte) string {
	rpcAddr, addr, _ := strings.Cut(string(secret[min(randomPart, len(secret)):]), " ")
	return idAt(addr, rpcAddr, proofOf(secret))
}

// proofOf returns the hash that a member announces to prove its addresses.
func proofOf(secret []byte) []byte { return chainHash("", secret[:min(randomPart, len(secret))]) }

// idAt returns the ID of the member with these addresses and that proof: a UUID of version 8.
func idAt(addr, rpcAddr string, proof []byte) string {
	return uuid.NewHash(sha256.New(), uuid.Nil, chainHash(addr, chainHash(rpcAddr, proof)), 8).String()
}

// chainHash returns the next hash of the chain.
func chainHash(addr string, inner []byte) []byte {
	first := sha256.Sum256([]byte(addr)) // fixed length, so that another pair cannot give the same input
	sum := sha256.Sum256(append(first[:], inner...))
	return sum[:16] // as long as an ID
}

// hash returns a hash of a text. Members compare sums of hashes to find out whether they know the
// same set of texts.
func hash(format string, values ...any) uint64 {
	sum := sha256.Sum256(fmt.Appendf(nil, format, values...))
	return binary.BigEndian.Uint64(sum[:])
}
