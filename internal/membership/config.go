package membership

import (
	"context"
	"crypto/cipher"
	"fmt"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"peerlab.example/peerlab/app"
)

// Limits of what members announce. The limits of texts are in bytes.
const (
	maxName  = 64  // must fit into memberlist's 512 bytes of node meta, together with the other fields
	maxGroup = 128 // must fit into a label of 255 bytes
	maxID    = 64  // a UUID has 36
	maxApps  = 32

	maxRPCAddr = 261 // a DNS name has at most 253 bytes
)

// Config is the configuration of one Peer. DefaultConfig makes one.
type Config struct {
	rpcAddr   string    // where the peer serves gRPC; it never changes
	Name      string    // what users call the peer
	Group     string    // not empty; packets and streams of other groups are dropped
	BindAddr  string    // IP:port to listen on, for packets and streams; port 0 means any free port
	Advertise string    // IP address that other members use; needed if BindAddr is 0.0.0.0 or [::]
	JoinedAt  time.Time // when the peer started; decides which of two members is older
	Tuning    Tuning
	Clock     *Clock // stamps the data that this peer writes; pass the same one for each join
	// Keys returns the current keys of the group, made with cipher.NewGCMWithRandomNonce. The first
	// key encrypts gossip, and all keys decrypt it, so that keys can change while the group runs.
	// If Keys is nil, gossip is plain text.
	Keys func() []cipher.AEAD
	// Seeds returns gossip addresses of possible members, such as those that the bootstrap service
	// lists. The peer keeps trying those at which it knows no live member. Seeds must not block.
	Seeds func() []string
	// MayCall reports whether the peer may contact an address in search of a seed or a lost member.
	// That can be unwanted, because another group may use the address by now. MayCall must not
	// block.
	MayCall func(addr string) bool
	// BeforeCalls runs before each round of such contacts. It may block for a moment, to refresh
	// the information on which MayCall decides.
	BeforeCalls func(context.Context)
	// OnNameTaken is called when an older live member with the same name appears after Join. This
	// node should then leave. err is an ErrNameTaken. OnNameTaken must not call Close, which waits
	// for it. It may be nil.
	OnNameTaken func(err error)

	// One goroutine calls the functions below. They must not call Join, Leave or Close.

	// OnEvent receives each change of another member, in order. The view does not change until it
	// returns.
	OnEvent func(app.MemberEvent)
	// OnBroadcast receives each broadcast once.
	OnBroadcast func(application string, from app.Member, seq uint64, payload []byte)
	// OnData receives each change of the replicated data, including this peer's own. Stamp.Node is
	// the peer that wrote the entry.
	OnData func(application string, entry app.Entry)
}

// DefaultConfig returns the configuration of a peer on loopback, with the lan profile and callbacks
// that do nothing. The caller sets Name. rpcAddr is where the peer serves gRPC.
func DefaultConfig(rpcAddr string) Config {
	t, _ := Profile("lan")
	return Config{
		rpcAddr: rpcAddr, Group: "default", BindAddr: "127.0.0.1:0", JoinedAt: time.Now(), Tuning: t, Clock: NewClock(),
		Seeds:       func() []string { return nil },
		MayCall:     func(string) bool { return true },
		BeforeCalls: func(context.Context) {},
		OnEvent:     func(app.MemberEvent) {},
		OnBroadcast: func(string, app.Member, uint64, []byte) {},
		OnData:      func(string, app.Entry) {},
	}
}

// checkText rejects text that could disturb a terminal or a log, or that is too long.
func checkText(what, s string, most int) error {
	switch {
	case s == "":
		return fmt.Errorf("%s is empty", what)
	case len(s) > most:
		return fmt.Errorf("%s has %d bytes; the limit is %d", what, len(s), most)
	case !utf8.ValidString(s):
		return fmt.Errorf("%s %q is not valid UTF-8", what, s)
	case strings.ContainsFunc(s, func(r rune) bool { return !unicode.IsPrint(r) }):
		return fmt.Errorf("%s %q has characters that cannot be printed", what, s)
	}
	return nil
}
