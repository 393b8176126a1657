package membership

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/hashicorp/memberlist"
	"google.golang.org/protobuf/proto"

	"peerlab.example/peerlab/internal/lib/sleep"
	membershipv1 "peerlab.example/peerlab/proto/peerlab/membership/v1"
)

// This file has what a peer tells the group about itself (its announcement and its leave message),
// and the ways to stop it.

const (
	// minLeaveTimeout is the shortest timeout for memberlist's own leave message.
	minLeaveTimeout = 500 * time.Millisecond
	// spreadRounds is how many rounds of gossip Leave waits after this peer has sent its leave
	// message: 1 s with the profile lan. Each round reaches up to four times as many members, so
	// five rounds are enough for a thousand.
	spreadRounds = 5
	// maxDirectLeaves is how many members get a leave message directly. In larger groups, gossip is
	// enough.
	maxDirectLeaves = 8
)

// SetMeta tells the group which applications this peer runs. It does not wait for other members.
// Before Start, it only stores them for the first announcement. It returns ErrTooLarge if the
// announcement is too long.
func (n *Peer) SetMeta(_ context.Context, apps []string) error {
	n.lifecycleMu.Lock()
	defer n.lifecycleMu.Unlock()
	m := n.Self()
	if slices.Equal(m.Apps, apps) {
		return nil
	}
	m.Apps = slices.Clone(apps)
	if _, err := encodeMeta(m, n.secret); err != nil {
		return err
	}
	n.view.setApps(m.Apps)
	_ = n.Announce(0) // it fails before Start, but then Start announces the applications
	return nil
}

// Announce gossips the name, addresses and applications of this peer again. With a positive wait,
// it waits until they are sent, and fails if that takes longer.
func (n *Peer) Announce(wait time.Duration) error {
	ml, err := n.active()
	if err != nil {
		return fmt.Errorf("announce: %w", err)
	}
	// With a timeout of 0, UpdateNode would wait forever.
	if err := ml.UpdateNode(max(wait, time.Nanosecond)); err != nil && wait > 0 {
		return fmt.Errorf("gossip has not sent the announcement within %v", wait)
	}
	return nil
}

// ShutdownTransport closes only the sockets. memberlist runs on without a network, so this node and
// the others will count each other as lost. Leave and Close still work.
func (n *Peer) ShutdownTransport() error {
	n.lifecycleMu.Lock()
	defer n.lifecycleMu.Unlock()
	if _, err := n.active(); err != nil {
		return fmt.Errorf("shut down transport: %w", err)
	}
	return n.transport.Shutdown()
}

// TransportDown reports whether the sockets are closed.
func (n *Peer) TransportDown() bool { return n.transport.ctx.Err() != nil }

// Leave broadcasts a leave message and waits until it has spread, or ctx ends. ErrNotSpread means
// that some members may have missed it. After Leave, only Close may be called.
func (n *Peer) Leave(ctx context.Context) error {
	n.lifecycleMu.Lock()
	defer n.lifecycleMu.Unlock()
	ml, err := n.active()
	if err != nil {
		return nil
	}
	n.inGroup.Store(false)        // stops the search for seeds and lost members
	alone := n.listed.Load() <= 1 // memberlist has no other member
	// There are two leave messages. peerlab's proves its sender, by revealing the secret from which
	// the ID was hashed. memberlist's own follows below.
	n.broadcastLeave(ml)
	n.left.Store(true)
	if n.TransportDown() {
		return fmt.Errorf("leave: the transport is shut down: %w", ErrNotSpread)
	}
	err = ml.Leave(n.leaveTimeout(ctx))
	if err != nil {
		// This is normal if all members leave at once: nobody is left to receive the message.
		n.log.Debug().Err(err).Msg("the leave broadcast did not complete")
	}
	if alone {
		return nil
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	defer context.AfterFunc(n.ctx, stop)()
	if waitErr := sleep.For(ctx, spreadRounds*n.Tuning().GossipInterval); err != nil || waitErr != nil {
		return fmt.Errorf("leave: %w", ErrNotSpread)
	}
	return nil
}

// broadcastLeave gossips the leave message, and also sends it to some members directly. After a
// partition, gossip alone may miss the live members of a small group, because it also goes to
// recently lost members.
func (n *Peer) broadcastLeave(ml *memberlist.Memberlist) {
	g := &membershipv1.Gossip{What: &membershipv1.Gossip_Leave{Leave: &membershipv1.Leave{Id: n.id, Secret: n.secret}}}
	_ = n.send(g)
	b, _ := proto.Marshal(g)
	others := n.others()
	for _, i := range rand.Perm(len(others))[:min(maxDirectLeaves, len(others))] {
		m := others[i]
		_ = ml.SendToAddress(memberlist.Address{Addr: m.Addr, Name: nodeName(m.Name, m.ID)}, b)
	}
}

// leaveTimeout returns twice the time that memberlist needs to send its leave message.
func (n *Peer) leaveTimeout(ctx context.Context) time.Duration {
	t := n.Tuning()
	rounds := transmits(t.RetransmitMult, n.outbox.members())
	timeout := max(minLeaveTimeout, 2*time.Duration(rounds)*t.GossipInterval)
	if end, ok := ctx.Deadline(); ok {
		timeout = max(time.Nanosecond, min(timeout, time.Until(end)))
	}
	return timeout
}

// Close stops the peer at once. Without Leave, the others count it as lost. It may be called again.
func (n *Peer) Close() error {
	n.mu.Lock()
	n.stop() // under mu, so that Peer.spawn cannot start a goroutine after the Wait below
	n.mu.Unlock()
	n.lifecycleMu.Lock() // waits for Leave: memberlist panics if it leaves after the shutdown
	defer n.lifecycleMu.Unlock()
	var errs []error
	if ml := n.Memberlist(); ml != nil {
		errs = append(errs, ml.Shutdown())
	}
	errs = append(errs, n.transport.Shutdown())
	n.wg.Wait()
	return errors.Join(errs...)
}
