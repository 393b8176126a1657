package membership

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"
	"unicode"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/network"
)

// This file joins a group, and resolves conflicts of names. To join, a peer does a "full sync" with
// known members: both exchange their whole state. Members are identified by IDs, which are new at
// each start, so two of them can claim the same name. Usually the older one has crashed and
// restarted. A peer finds out by pinging it: if it answers, it keeps the name.

const (
	// maxNameChecks is how many names are checked at the same time.
	maxNameChecks = 64
	// maxNameRivals limits how many rivals of a member this peer pings. A rival is a live member
	// with the same name and a better right to it. A member has more rivals only if a peer restarts
	// many times before the group notices its first crash, or if an attacker invents them.
	maxNameRivals = 8
	// answerTimeout is how long this peer waits for an answer from another member with its name. It
	// covers a lost packet and a busy machine.
	answerTimeout = time.Second
)

// Join joins the members at the gossip addresses, and returns how many answered. It fails if none
// did. It returns ErrNameTaken if a live member has this peer's name. In that case, close the peer.
// The other members have then not told their applications that it joined. After Join, the view
// contains what the seeds knew.
//
// From the first Join on, the peer keeps looking for seeds and lost members.
func (n *Peer) Join(ctx context.Context, addrs []string) (int, error) {
	if _, err := n.active(); err != nil {
		return 0, fmt.Errorf("join: %w", err)
	}
	n.joining.Store(true)
	defer n.joining.Store(false)
	// From now on, a background loop keeps trying to reach seeds and lost members.
	n.inGroup.Store(true)
	addrs = slices.Compact(slices.Sorted(slices.Values(addrs)))
	addrs = slices.DeleteFunc(addrs, func(a string) bool { return a == n.addr })
	reached, errs := n.contact(ctx, addrs)
	const joining = true
	if err := n.probeRivals(ctx, n.Self(), joining); err != nil {
		n.inGroup.Store(false)
		return len(reached), err
	}
	if len(reached) > 0 {
		n.spawn(func() { n.syncDuringMassJoin(reached) }) // syncs only if others have just started too
		return len(reached), nil
	}
	return 0, errors.Join(errs...)
}

// contact does a full sync with each address, and returns the addresses that answered. It returns
// when all are done or ctx ends.
func (n *Peer) contact(ctx context.Context, addrs []string) (reached []string, errs []error) {
	type result struct {
		addr string
		err  error
	}
	results := make(chan result, len(addrs))
	for _, a := range addrs {
		n.spawn(func() { results <- result{a, n.contactOne(ctx, a)} })
	}
	for range addrs {
		select {
		case r := <-results:
			if r.err != nil {
				errs = append(errs, r.err)
			} else {
				reached = append(reached, r.addr)
			}
		case <-ctx.Done():
			return reached, append(errs, ctx.Err())
		case <-n.ctx.Done():
			return reached, append(errs, ErrNotRunning)
		}
	}
	return reached, errs
}

// contactOne does a full sync. It fails if this peer then still knows no other member, because
// memberlist's Join also reports success when it added nobody.
func (n *Peer) contactOne(ctx context.Context, addr string) error {
	if err := n.pushPull(addr); err != nil {
		return err
	}
	n.awaitQueue(ctx)
	if n.listed.Load() <= 1 {
		return fmt.Errorf("join %s: %w", addr, errNoMember)
	}
	return nil
}

var errNoMember = errors.New("a peer answered, but it is not a member")

// TryJoin tries to join the member at an address, and returns what prevents it, such as another
// token or a firewall. It returns nil if it joined, or if no member is there: the port is closed,
// or the address is another one of this peer.
func (n *Peer) TryJoin(ctx context.Context, addr string) error {
	conn, err := n.transport.dial(ctx, addr)
	if network.Refused(err) {
		return nil
	}
	if err != nil {
		return err
	}
	_ = conn.Close()
	if _, errs := n.contact(ctx, []string{addr}); len(errs) > 0 && !errors.Is(errs[0], errNoMember) {
		return errs[0]
	}
	return nil
}

// pushPull does a full sync with the peer at the address, within the dial and stream timeouts.
func (n *Peer) pushPull(addr string) error {
	ml, err := n.active()
	if err != nil {
		return err
	}
	if _, err := ml.Join([]string{addr}); err != nil {
		return fmt.Errorf("join %s: %s", addr, joinFailureReason(err, addr))
	}
	return nil
}

// joinFailureReason extracts the cause from an error of memberlist's Join, which repeats the
// address.
func joinFailureReason(err error, addr string) string {
	if list, ok := err.(interface{ WrappedErrors() []error }); ok && len(list.WrappedErrors()) > 0 {
		err = list.WrappedErrors()[0]
	}
	text := strings.TrimPrefix(err.Error(), "failed to join "+addr+": ")
	text = strings.TrimPrefix(text, "dial tcp "+addr+": ")
	// memberlist returns only the text of the error. The text depends on how much this side had
	// written when the connection closed.
	closed := []string{"EOF", "broken pipe", "connection reset by peer"}
	if slices.ContainsFunc(closed, func(end string) bool { return strings.HasSuffix(text, end) }) {
		return "the contact closed the connection; it may use --profile none, or an older version than " + thisVersion()
	}
	// A peer that rejects this peer says why. Another program at the address may send any text, so
	// only printable characters are kept.
	text = strings.TrimPrefix(text, "remote error: ")
	return strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return -1
	}, text)
}

// probeRivals returns ErrNameTaken if another live member has a better right to the name of m.
// Older members have that right and, if joining is set, so do all that have been in the group for a
// while. probeRivals pings each such rival, and marks those that do not answer as lost.
func (n *Peer) probeRivals(ctx context.Context, m app.Member, joining bool) error {
	asked := make(map[string]bool)
	for {
		n.awaitQueue(ctx)
		rivals := n.view.nameRivals(m, joining)
		i := slices.IndexFunc(rivals, func(e app.Member) bool { return !asked[e.ID] })
		if i < 0 || len(asked) == maxNameRivals {
			return nil
		}
		rival := rivals[i]
		asked[rival.ID] = true
		if n.isReachable(ctx, rival) {
			return fmt.Errorf("name %q %w at %s", m.Name, ErrNameTaken, rival.Addr)
		}
		if ctx.Err() != nil || n.ctx.Err() != nil {
			return nil // memberlist will find out whether the rival is alive
		}
		n.log.Debug().Str("peer", rival.Name).Str("addr", rival.Addr).
			Msg("an older member with this name is unresponsive; declaring it dead")
		n.updateView(func() { n.view.markCrashed(rival.ID, m.ID) })
	}
}

// checkName handles a new member whose name is in use. If the older member does not answer, it has
// crashed and restarted as the new member. memberlist alone would count the older member as alive
// for a while. If the older member answers, the younger member has to leave. This peer pings the
// older member directly, because reports of others could be lies.
func (n *Peer) checkName(m app.Member) {
	mine := m.Name == n.cfg.Name
	if mine {
		m = n.Self() // the question is then whether this peer may keep the name
	}
	// Join checks this peer's own name itself, and outside a group the name does not matter.
	if mine && (n.joining.Load() || !n.inGroup.Load()) {
		return
	}
	const joining = false // only older members are rivals
	if len(n.view.nameRivals(m, joining)) == 0 {
		return
	}
	select {
	case n.nameChecks <- struct{}{}:
	default:
		return // too many checks are running; memberlist will find out which member is alive
	}
	n.spawn(func() {
		defer func() { <-n.nameChecks }()
		if err := n.probeRivals(n.ctx, m, joining); err != nil && mine {
			n.nameTakenOnce.Do(func() {
				n.log.Error().Err(err).Msg("name conflict; this peer should rejoin under another name")
				if n.cfg.OnNameTaken != nil {
					n.cfg.OnNameTaken(err)
				}
			})
		}
	})
}

// isReachable reports whether a member is alive. If the member's port is open, the peer pings the
// member by name, because another member may listen there.
func (n *Peer) isReachable(ctx context.Context, m app.Member) bool {
	ml, err := n.active()
	if err != nil || m.Addr == n.addr {
		return false
	}
	conn, err := n.transport.dial(ctx, m.Addr)
	if err != nil {
		return false
	}
	_ = conn.Close()
	to := net.UDPAddrFromAddrPort(netip.MustParseAddrPort(m.Addr))
	end := time.Now().Add(max(answerTimeout, n.Tuning().ProbeTimeout))
	for time.Now().Before(end) && ctx.Err() == nil && n.ctx.Err() == nil {
		// Each ping waits for the probe timeout.
		if _, err := ml.Ping(nodeName(m.Name, m.ID), to); err == nil {
			return true
		}
	}
	return false
}
