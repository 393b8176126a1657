package peer

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/event"
)

// traced returns the new traced events of a peer, and their IDs.
func (p *testPeer) traced() (lines, ids []string) {
	for _, e := range p.deps.Events.Read(0).Take(1000).Events {
		if m := event.MessageOf(e); event.TracedVia(e) != "" {
			line := fmt.Sprintf("%s %s %s>%s %v %s %d %s",
				event.Kind(e), m.GetVia(), m.GetFrom(), m.GetTo(), m.GetReceivers(), m.GetText(), m.GetSize(), m.GetFault())
			lines, ids = append(lines, strings.TrimSpace(line)), append(ids, m.GetId())
		}
	}
	return lines, ids
}

func TestTrace(t *testing.T) {
	inLab(t, func(l *testLab) {
		var a, b mail
		alice, bob := l.joined("alice", mailing(&a)), l.joined("bob", mailing(&b))
		from, to := alice.socket("dice"), bob.socket("dice")
		then := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
			<-time.After(time.Second)
		}
		then(a.peer.Send(l.t.Context(), alice.member(bob), []byte("outside a run")))
		alice.deps.Events.StartTracing()
		bob.deps.Events.StartTracing()
		then(a.peer.Post(app.Member{ID: alice.member(bob).ID}, []byte("one"), nil))
		then(a.peer.Broadcast([]byte("all")))
		wantPacket(t, from, to, "\x00\xff")
		do("fault partition alice | bob on packets for 1s", alice)
		_, err := from.WriteTo([]byte("cut"), to.LocalAddr())
		then(err)
		do("fault partition alice | bob", bob) // so that alice does not hear that his applications stop
		bob.crash()
		then(a.peer.Post(alice.member(bob), []byte("late"), nil))
		<-time.After(time.Minute)

		sent, sentIDs := alice.traced()
		got, gotIDs := bob.traced()
		want := []string{
			"sent send alice>bob [bob] one 3", "sent broadcast alice> [bob] all 3", "sent packet alice>bob [bob] 0x00ff 2",
			"sent packet alice>bob [bob] cut 3", "dropped packet alice>bob [] cut 3 partition alice | bob on packets",
			"sent send alice>bob [bob] late 4", "dropped send alice>bob [] late 4",
			"message send alice>bob [] one 3", "message broadcast alice>bob [] all 3", "message packet alice>bob [] 0x00ff 2",
		}
		if diff := cmp.Diff(want, append(sent, got...)); diff != "" {
			t.Fatalf("the traced events differ (-want +got):\n%s", diff)
		}
		if diff := cmp.Diff(sentIDs[:3], []string{gotIDs[0], gotIDs[1], gotIDs[2] + "/1"}); diff != "" {
			t.Errorf("the IDs differ (-sender +receiver):\n%s", diff)
		}
	})
}
