package program

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

// This file implements "ready when up", which probes the TCP ports of a server that has no other
// probe. One open port is enough for a start, because images also expose those of optional features.

const (
	// setupTime is how long the first start of a server without any port takes.
	setupTime = 30 * time.Second
	// portInterval is the pause between two probes of the ports.
	portInterval = time.Second
)

// TCPPorts returns the sorted TCP ports among entries such as 80, 53/udp and 8000-8002/tcp.
func TCPPorts(entries ...string) (ports []int) {
	for _, entry := range entries {
		from, to, isRange := strings.Cut(strings.TrimSuffix(strings.ToLower(entry), "/tcp"), "-")
		if !isRange {
			to = from
		}
		first, errFirst := strconv.ParseUint(from, 10, 16)
		last, errLast := strconv.ParseUint(to, 10, 16)
		if errFirst != nil || errLast != nil || first == 0 {
			continue
		}
		for port := int(first); port <= int(last); port++ {
			ports = append(ports, port)
		}
	}
	slices.Sort(ports)
	return slices.Compact(ports)
}

// applyPorts gives a server the probe of "ready when up", unless it has another one.
func (s *Spec) applyPorts(i Image) {
	if s.UpWithin == 0 || len(s.Ready) > 0 || !s.HasImage() || s.Client {
		return
	}
	p := Probe{whenUp: true, ports: TCPPorts(i.Expose...), Within: s.UpWithin, Every: portInterval}
	if len(s.Expose) > 0 {
		p.ports = TCPPorts(s.Expose...)
	}
	if len(p.ports) == 0 {
		p.Within = setupTime + crew.DefaultStartTimeout
	}
	s.Ready = []Probe{p}
}

// awaitUp waits for one of the ports of p, or for setupTime if there are none.
func (b *baseProgram) awaitUp(ctx context.Context, name string, m crew.Machine, p Probe) error {
	_, again := b.wasReady.Load(name)
	if len(p.ports) == 0 {
		if again {
			return nil
		}
		return sleep.For(ctx, setupTime)
	}
	advice := ""
	if !again {
		advice = " (loopback does not count, so listen on 0.0.0.0); if it is not meant to listen, " +
			fmt.Sprintf(`add the lines "for %s", "expose none" and "end" after any "include"`, name)
	}
	return b.await(ctx, name, p, func(ctx context.Context) error {
		if slices.ContainsFunc(p.ports, func(port int) bool { return accepts(ctx, m, port) }) {
			return nil
		}
		return fmt.Errorf("%s accepts no connection on port %s%s", name, portList(p.ports), advice)
	})
}

// NotePorts implements crew.PortObserver.
func (b *baseProgram) NotePorts(ctx context.Context, name string, m crew.Machine) {
	for _, p := range b.specOf(name).Ready {
		if p.whenUp {
			b.notedPorts.Store(name, openPorts(ctx, m, p.ports))
		}
	}
}

// checkNotedPorts returns an error unless each port that NotePorts has found open is open now.
func (b *baseProgram) checkNotedPorts(ctx context.Context, name string, m crew.Machine) error {
	noted, _ := b.notedPorts.Load(name)
	ports, _ := noted.([]int)
	closed := slices.DeleteFunc(slices.Clone(ports), func(port int) bool { return accepts(ctx, m, port) })
	if len(closed) > 0 {
		return fmt.Errorf("%s no longer accepts connections on port %s", name, portList(closed))
	}
	return nil
}

func openPorts(ctx context.Context, m crew.Machine, ports []int) []int {
	return slices.DeleteFunc(slices.Clone(ports), func(port int) bool { return !accepts(ctx, m, port) })
}

// accepts connects to the address that other peers use. On loopback, it could reach the temporary
// server of an entry script.
func accepts(ctx context.Context, m crew.Machine, port int) bool {
	const timeout = 5 * time.Second // a full backlog does not answer
	ctx, stop := context.WithTimeout(ctx, timeout)
	defer stop()
	conn, err := m.Dial(ctx, net.JoinHostPort(m.Addresses().Host, strconv.Itoa(port)))
	if err == nil {
		_ = conn.Close() // nothing was written
	}
	return err == nil
}

func portList(ports []int) string { return phrase.JoinFirst(phrase.Each(ports, strconv.Itoa), 8, ", ") }
