package membership

import (
	"bytes"
	"math"
	"testing"

	"github.com/rs/zerolog"
	"google.golang.org/protobuf/proto"

	"peerlab.example/peerlab/internal/network"
	membershipv1 "peerlab.example/peerlab/proto/peerlab/membership/v1"
)

// foreign returns messages of all kinds, as seeds for fuzzing.
func foreign() [][]byte {
	dead := pack(msgDead, accusation{7, "bob~1", "bob~1"})
	return [][]byte{
		dead, pack(msgAlive, ghost(math.MaxUint32)), pack(msgAck, struct{ SeqNo uint32 }{1}),
		append([]byte{msgCompound, 2, 0, byte(len(dead)), 0, 1}, append(dead, msgUser)...),
		append(pack(msgPushPull, syncHeader{Nodes: 2, UserStateLen: 1}), append(pack(0, syncNode{"bob~1", 1, 0})[1:], append(pack(0, syncNode{"x", 9, 3})[1:], 'u')...)...),
		append([]byte{msgPushPull}, bytes.Repeat([]byte{0x91}, 1<<20)...), // lists in lists
	}
}

func FuzzGuard(f *testing.F) {
	for _, b := range foreign() {
		f.Add(b)
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		g := testGuard()
		for m := range messages(bytes.Clone(b)) {
			if !g.admit(m) {
				continue
			}
			refused := g.refused.total.Load()
			if once := bytes.Clone(m); !g.admit(m) || !bytes.Equal(once, m) || g.refused.total.Load() > refused {
				t.Errorf("a second pass refused or changed %q: got %q", once, m)
			}
		}
		g.observeOutgoing(b)
		out, _ := g.filterStreamMessage(bytes.Clone(b))
		if most := len(b) + 64; len(out) > most { // the guard may write a longer header than it read
			t.Errorf("%d bytes became %d", len(b), len(out))
		}
	})
}

// FuzzGossip passes arbitrary bytes to a peer, as a broadcast and as the state of a full sync.
func FuzzGossip(f *testing.F) {
	entry := &membershipv1.Entry{App: "chat", Key: "x", Value: []byte("v"), Wall: 1, Node: "a"}
	for _, m := range []proto.Message{
		&membershipv1.Gossip{Origin: "a", What: &membershipv1.Gossip_Entry{Entry: entry}},
		&membershipv1.Gossip{Origin: "a", What: &membershipv1.Gossip_Leave{Leave: &membershipv1.Leave{Id: "a", Secret: []byte("s")}}},
		&membershipv1.Gossip{Origin: "a", What: &membershipv1.Gossip_Data{Data: &membershipv1.Data{App: "chat"}}},
		&membershipv1.Sync{Entries: []*membershipv1.Entry{entry}, Goodbyes: []*membershipv1.Leave{{Id: "a"}}},
	} {
		b, _ := proto.Marshal(m)
		f.Add(b)
	}
	cfg := DefaultConfig("127.0.0.1:7000")
	cfg.Name, cfg.BindAddr = "alice", "10.0.0.1:0"
	n, err := Listen(f.Context(), cfg, network.NewMemory().Host("10.0.0.1"), zerolog.Nop())
	if err != nil {
		f.Fatal(err)
	}
	f.Cleanup(func() { _ = n.Close() })
	f.Fuzz(func(_ *testing.T, b []byte) {
		n.receivedBroadcast(b)
		n.receivedSyncLeaves(b)
		n.receivedState(b)
		_ = n.queue.take()
	})
}
