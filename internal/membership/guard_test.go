package membership

import (
	"testing"
	"time"

	"peerlab.example/peerlab/app"
)

// TestRepeatedAnnouncements checks that the guard drops the copies of an announcement only while they
// cannot be news to memberlist.
func TestRepeatedAnnouncements(t *testing.T) {
	t.Parallel()
	inLab(t, "lan", func(t *testing.T, l *lab) {
		alice, news := l.start("alice"), pack(msgAlive, ghost(1))
		g := alice.transport.guard
		g.admit(news)
		if !g.admit(news) {
			t.Error("the guard drops an announcement that memberlist may have missed")
		}
		l.liar().tell(news, alice)
		l.eventually(time.Second, func() error { return alice.sees(app.Alive, "alice", "ghost") })
		g.observeOutgoing(news)
		if g.admit(news) {
			t.Error("the guard admits an announcement that memberlist has passed on")
		}
		if !g.admit(pack(msgAlive, ghost(2))) {
			t.Error("the guard drops a later announcement")
		}
		l.eventually(time.Minute, func() error { return alice.sees(app.Lost, "ghost") })
		if !g.admit(news) {
			t.Error("the guard drops the announcement of a lost member")
		}
	})
}
