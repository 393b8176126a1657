package peer

import (
	"runtime"
	"testing"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/daemon"
)

// BenchmarkPost sends messages from one peer to four others, on real sockets.
func BenchmarkPost(b *testing.B) {
	alice := realPeer(b, "alice", daemon.SecurityConfig{})
	var to []app.Member
	for _, name := range []string{"bob", "carol", "dave", "erin"} {
		p := realPeer(b, name, daemon.SecurityConfig{})
		meet(b, p, alice)
		to = append(to, p.peer.self())
	}
	for wanted, done := range map[string]func(error){"results": func(error) {}, "none": nil} {
		b.Run(wanted, func(b *testing.B) {
			payload := make([]byte, 100)
			b.ReportAllocs()
			for b.Loop() {
				for _, m := range to {
					for alice.Post(m, payload, done) != nil { // the queue is full
						runtime.Gosched()
					}
				}
			}
		})
	}
}
