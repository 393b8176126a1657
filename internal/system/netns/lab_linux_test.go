package netns

import (
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/testkit/need"
)

func startLab(t *testing.T, peers ...string) *Namespaces {
	t.Helper()
	l := newLab(t, peers...)
	start(t, l)
	return l
}

func newLab(t *testing.T, peers ...string) *Namespaces {
	t.Helper()
	need.Kernel[*MissingError](t, Try(t.Context()))
	l, err := New(peers, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// start starts a lab, and closes it after the test.
func start(t *testing.T, l *Namespaces) {
	t.Helper()
	if err := l.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := l.Close(); err != nil {
			t.Error(err)
		}
		left, err := os.ReadDir(namesDir)
		if err != nil {
			t.Error(err)
		}
		for _, f := range left {
			if strings.HasPrefix(f.Name(), l.hub) {
				t.Errorf("Close did not remove namespace %s", f.Name())
			}
		}
	})
}

// TestNeighboursArePermanent checks that a lab of any size fits into the kernel's table of neighbours.
func TestNeighboursArePermanent(t *testing.T) {
	t.Parallel()
	l := startLab(t, "alice", "bob")
	addr := startEcho(t, l, "bob", GossipPort)
	if got := comesBack(t, l, "alice", addr, 1); got != 1 {
		t.Fatal("alice does not reach bob")
	}
	for _, ns := range l.namespaces() {
		out, err := run(t.Context(), "", "ip", "-4", "-n", ns, "neigh")
		if want := len(l.order); err != nil || strings.Count(out, "PERMANENT") != want || strings.Count(out, "\n") != want {
			t.Errorf("%s has these neighbours, want %d permanent ones; error %v\n%s", ns, want, err, out)
		}
	}
}

func TestPeersReachEachOtherAndTheHub(t *testing.T) {
	t.Parallel()
	l := startLab(t, "alice", "bob")
	addr := startEcho(t, l, "bob", GossipPort)
	if got := comesBack(t, l, "alice", addr, 40); got != 40 {
		t.Errorf("%d of 40 datagrams came back", got)
	}
	ln, err := l.HubNetwork().Listen(t.Context(), l.HubAddr().String()+":0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = ln.Close() }()
	var conn net.Conn
	err = inside(l.Namespace("alice"), func() (err error) {
		conn, err = net.Dial("tcp", ln.Addr().String())
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	in, err := ln.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = in.Close() }()
	if from := in.RemoteAddr().(*net.TCPAddr).AddrPort().Addr(); from != l.Addr("alice") {
		t.Errorf("the hub sees %s, not alice's address", from)
	}
	out, err := l.HubNetwork().Dial(t.Context(), network.RPC, addr)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = out.Close() }()
	if _, err := io.WriteString(out, "hello"); err != nil {
		t.Fatal(err)
	}
	if _, err := io.ReadFull(out, make([]byte, 5)); err != nil {
		t.Fatal(err)
	}
}

// TestMachineIsUnchanged compares the state of the machine's own namespace before, during and after
// a lab.
func TestMachineIsUnchanged(t *testing.T) {
	need.Kernel[*MissingError](t, Try(t.Context()))
	look := func() string {
		var all []string
		for _, args := range [][]string{{"-o", "link"}, {"-o", "address"}, {"route", "show", "table", "all"}, {"rule"}} {
			out, err := run(t.Context(), "", "ip", args...)
			if err != nil {
				t.Fatal(err)
			}
			lines := strings.Split(out, "\n")
			slices.Sort(lines)
			all = append(all, lines...)
		}
		return strings.Join(all, "\n")
	}
	before := look()
	l := startLab(t, "alice", "bob")
	if during := look(); during != before {
		t.Errorf("before:\n%s\nduring:\n%s", before, during)
	}
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	if after := look(); after != before {
		t.Errorf("before:\n%s\nafter:\n%s", before, after)
	}
}
