package kernel

import (
	"errors"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/testkit/need"
)

// paths opens the paths that check uses. Their names are like "alice>bob rpc".
func (l *lab) paths() map[string]path {
	alice, bob, carol, hub := l.hosts["alice"], l.hosts["bob"], l.hosts["carol"], l.hosts[network.Bootstrap]
	p := map[string]path{
		"alice>bob packets":   alice.udp(bob),
		"bob>alice packets":   bob.udp(alice),
		"alice>carol packets": alice.udp(carol),
	}
	p["alice>bob streams"], p["bob>alice streams"] = alice.tcp(bob, GossipPort)
	p["alice>bob rpc"], p["bob>alice rpc"] = alice.tcp(bob, 8080)
	p["alice>bootstrap"], p["bootstrap>alice"] = alice.tcp(hub, bootstrapPort)
	p["alice>coordinator"], p["coordinator>alice"] = alice.tcp(hub, coordinatorPort)
	return p
}

// check sends data on all paths. It must be held up on those whose names begin with one of held,
// and on no others. Then check ends all faults, and the connections must deliver the rest.
func (l *lab) check(paths map[string]path, held []string) {
	t, chunk := l.t, make([]byte, 2000) // two fragments, and more than a limited link lets pass at once
	t.Helper()
	missing := map[string]int{}
	for name, p := range paths {
		if err := p.send(chunk, chunk, chunk); err != nil {
			t.Errorf("%s: the sender noticed: %v", name, err)
		}
	}
	for _, pair := range [][2]string{{"alice", "bob"}, {"bob", "alice"}, {"alice", "carol"}, {network.Bootstrap, "alice"}} {
		l.hosts[pair[0]].settle(l.hosts[pair[1]])
	}
	for name, p := range paths {
		if !slices.ContainsFunc(held, func(prefix string) bool { return strings.HasPrefix(name, prefix) }) {
			if _, err := p.await(3 * len(chunk)); err != nil {
				t.Fatalf("%s: %v", name, err)
			}
		} else if missing[name] = 3*len(chunk) - p.arrived(); missing[name] == 0 {
			t.Errorf("%s: everything arrived", name)
		}
	}
	must(t, l.set())
	for name, n := range missing {
		if !strings.HasSuffix(name, "packets") {
			if _, err := paths[name].await(n); err != nil {
				t.Errorf("%s, after the fault: %v", name, err)
			}
		}
	}
	l.checkHealed()
}

// checkHealed checks that new sockets meet no faults, and that offloading is on again.
func (l *lab) checkHealed() {
	l.t.Helper()
	for i, name := range names {
		h, next := l.hosts[name], l.hosts[names[(i+1)%len(names)]]
		for _, p := range []path{h.udp(next), next.udp(h)} {
			for range 20 {
				p.ping()
			}
		}
		if h.segments() == 1 {
			l.t.Errorf("%s still sends each segment alone", name)
		}
	}
}

// segments returns how many segments the host may send as one packet.
func (h *host) segments() uint32 {
	var link netlink.Link
	must(h.t, h.do(func() (err error) { link, err = netlink.LinkByName("eth0"); return err }))
	return link.Attrs().GSOMaxSegs
}

// TestPaths checks which packets a rule affects. FAULT stands for each way to hold them up.
func TestPaths(t *testing.T) {
	t.Parallel()
	for kind, fault := range map[string]string{"drop": "loss 100%", "htb": "bandwidth 50B/s", "netem": "latency 1m"} {
		for rule, held := range map[string][]string{
			"FAULT alice -> bob":                  {"alice>bob"},
			"FAULT alice | * except alice bob":    {"alice>carol"},
			"FAULT alice | bob on packets,rpc":    {"alice>bob packets", "bob>alice packets", "alice>bob rpc", "bob>alice rpc"},
			"FAULT on streams":                    {"alice>bob streams", "bob>alice streams"},
			"FAULT bootstrap -> alice":            {"bootstrap>alice"},
			"FAULT alice -> bootstrap bob on rpc": {"alice>bootstrap", "alice>bob rpc"},
		} {
			t.Run(kind+"/"+rule, func(t *testing.T) {
				t.Parallel()
				bothFamilies(t, func(t *testing.T, l *lab) {
					if kind == "netem" {
						need.Kernel[error](t, l.tryNetem())
					}
					paths := l.paths()
					must(t, l.set(fault+" bob -> alice")) // the next rule replaces it
					must(t, l.set(strings.Replace(rule, "FAULT", fault, 1)))
					l.check(paths, held)
				})
			})
		}
	}
}

func TestPartitionHasNoGap(t *testing.T) {
	t.Parallel()
	bothFamilies(t, func(t *testing.T, l *lab) {
		alice, bob := l.hosts["alice"], l.hosts["bob"]
		const partition = "partition alice | bob"
		p := alice.udp(bob)
		must(t, l.set(partition))
		replaced := make(chan error)
		lists := [][]network.Fault{parse(t, partition, "loss 1%"), parse(t, partition)}
		go func() {
			replaced <- errors.Join(l.setAt("bob", lists[0]), l.setAt("bob", lists[1]))
		}()
		for done := false; !done; {
			select {
			case err := <-replaced:
				must(t, err)
				done = true
			default:
				must(t, p.send([]byte{1}))
			}
		}
		alice.settle(bob)
		if n := p.arrived(); n > 0 {
			t.Errorf("%d packets arrived", n)
		}
	})
}

// TestStrangers checks that peers find each other's hardware address during a one-way partition.
func TestStrangers(t *testing.T) {
	t.Parallel()
	bothFamilies(t, func(t *testing.T, l *lab) {
		must(t, l.set("partition bob -> alice"))
		alice, bob := l.hosts["alice"], l.hosts["bob"]
		alice.sockets(alice.addr, bob, bob.addr).ping()
	})
}

// TestFurtherAddress checks that a partition also stops packets from the second address of a peer.
func TestFurtherAddress(t *testing.T) {
	t.Parallel()
	bothFamilies(t, func(t *testing.T, l *lab) {
		alice, bob := l.hosts["alice"], l.hosts["bob"]
		l.peers[Alias("alice", alice.spare.String())] = netip.AddrPortFrom(alice.spare, 0)
		p := alice.sockets(alice.spare, bob, bob.addr)
		p.ping()
		must(t, l.set("partition alice | bob"))
		must(t, p.send([]byte("cut")))
		must(t, l.set())
		must(t, p.send([]byte("new")))
		if got, err := p.await(3); string(got) != "new" {
			t.Errorf("got %q and error %v, want only the packet after the partition", got, err)
		}
	})
}

func TestShareOfLoss(t *testing.T) {
	t.Parallel()
	l := newLab(t, "10.213.0.0")
	l.addStrangers(200) // they need several filters
	alice, bob := l.hosts["alice"], l.hosts["bob"]
	p, got := alice.udp(bob), 0
	must(t, l.set("loss 50%", "loss 50% on packets"))
	for range 20 {
		must(t, p.send(slices.Repeat([][]byte{{1}}, 100)...))
		alice.settle(bob)
		got += p.arrived()
	}
	if got < 380 || got > 620 { // 6 standard deviations
		t.Errorf("%d of 2000 packets arrived, want about 500", got)
	}
}

// TestQueueSurvives checks that packets stay in a queue while other rules change.
func TestQueueSurvives(t *testing.T) {
	t.Parallel()
	l := newLab(t, "10.213.0.0")
	p := l.hosts["alice"].udp(l.hosts["bob"])
	const slow = "bandwidth 10KB/s alice -> bob"
	must(t, l.set(slow))
	must(t, p.send(slices.Repeat([][]byte{make([]byte, 1000)}, 8)...))
	must(t, l.set(slow, "partition bob | carol"))
	_, err := p.await(8000)
	must(t, err)
}

func TestNetemDuplicatesAndReorders(t *testing.T) {
	t.Parallel()
	bothFamilies(t, func(t *testing.T, l *lab) {
		need.Kernel[error](t, l.tryNetem())
		p := l.hosts["alice"].udp(l.hosts["bob"])
		must(t, l.set("duplicate 100% alice -> bob", "duplicate 1% carol -> bob", "reorder 50%",
			"latency 200ms±1ms bootstrap | bob"))
		var want []byte
		var messages [][]byte
		for i := range byte(60) {
			want, messages = append(want, i, i), append(messages, []byte{i})
		}
		must(t, p.send(messages...))
		got, err := p.await(len(want))
		must(t, err)
		if slices.IsSorted(got) {
			t.Error("no packet overtook another")
		}
		if diff := cmp.Diff(want, slices.Sorted(slices.Values(got))); diff != "" {
			t.Error(diff)
		}
		must(t, l.set())
		l.checkHealed()
	})
}

func wantError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want an error with %q", err, want)
	}
}

func TestWithoutNetem(t *testing.T) {
	t.Parallel()
	l := newLab(t, "10.213.0.0")
	delay := l.tryNetem()
	if delay == nil {
		t.Skip("this kernel has netem")
	}
	wantError(t, delay, "this kernel lacks the module sch_netem")
	paths := l.paths()
	err := l.set("partition alice -> bob", "latency 1s", "bandwidth 50B/s alice -> carol")
	wantError(t, err, "latency 1s: this kernel lacks the module sch_netem")
	l.check(paths, []string{"alice>bob", "alice>carol"})
}

func TestWithoutRights(t *testing.T) {
	t.Parallel()
	l := newLab(t, "10.213.0.0")
	var drop, delay error
	for _, name := range names {
		must(t, l.hosts[name].do(func() error {
			var none [2]unix.CapUserData // only this thread loses its capabilities
			err := unix.Capset(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &none[0])
			lacks := Probe()
			drop, delay = lacks[network.Partition], lacks[network.Latency]
			return err
		}))
	}
	must(t, l.set())
	for _, err := range []error{drop, delay, l.set("partition alice | bob"), l.set("bandwidth 1MB/s")} {
		wantError(t, err, "root and the capability NET_ADMIN")
	}
}

func TestForeignQueueStays(t *testing.T) {
	t.Parallel()
	l := newLab(t, "10.213.0.0")
	alice := l.hosts["alice"]
	var foreign netlink.Qdisc
	must(t, alice.do(func() error {
		foreign = netlink.NewHtb(netlink.QdiscAttrs{LinkIndex: alice.device.link.Attrs().Index, Parent: netlink.HANDLE_ROOT, Handle: root})
		return netlink.QdiscAdd(foreign)
	}))
	must(t, l.set("bandwidth 1MB/s"))
	l.links.Own = map[string]network.Link{"alice": {Up: 1e6}}
	wantError(t, l.set(), "already has an egress qdisc")
	must(t, alice.do(func() error { return netlink.QdiscDel(foreign) }))
}

func TestBadAddresses(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ name, addr, want string }{
		{"bob", "10.213.0.2:0", "bob and bootstrap share the address 10.213.0.2"},
		{"bob", "0.0.0.0:0", "the address of bob is unknown"},
		{"bob", "10.213.0.99:0", "no network interface has the peer's address 10.213.0.99"},
	} {
		l := newLab(t, "10.213.0.0")
		l.hosts["bob"].device = Device{}
		l.peers[tt.name] = netip.MustParseAddrPort(tt.addr)
		wantError(t, l.set("bandwidth 1MB/s"), tt.want)
		must(t, l.set())
	}
}
