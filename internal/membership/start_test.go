package membership

import (
	"testing"
	"time"

	"github.com/hashicorp/memberlist"
)

// slowMeta holds memberlist up after it has begun to serve, and before it lists its own node.
type slowMeta struct{ memberlist.Delegate }

func (d slowMeta) NodeMeta(limit int) []byte {
	<-time.After(10 * time.Millisecond)
	return d.Delegate.NodeMeta(limit)
}

func TestJoinAtAPeerThatIsStarting(t *testing.T) {
	inLab(t, "lan", func(t *testing.T, l *lab) {
		alice, bob := l.start("alice"), l.prepare("bob")
		started := make(chan error, 1)
		go func() {
			started <- bob.start(func(c *memberlist.Config) (*memberlist.Memberlist, error) {
				c.Delegate = slowMeta{c.Delegate}
				return memberlist.Create(c)
			})
		}()
		_, err := alice.Join(t.Context(), []string{bob.Addr()})
		if a, b := len(alice.Members()), len(bob.Members()); err != nil || a != 2 || b != 2 {
			t.Errorf("got %d and %d members and the error %v, want 2 at both", a, b, err)
		}
		if err := <-started; err != nil {
			t.Error(err)
		}
	})
}
