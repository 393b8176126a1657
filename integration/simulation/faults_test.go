package simulation

import (
	"strings"
	"testing"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/chat"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/sim"
)

// disks is a suite in which a full disk affects one peer, which keeps its files when it restarts.
const disks = `peers alice bob
all init
alice note write one
lab disk alice full
! alice note write "two, which is much longer than the first note"
bob note write two
lab disk alice ok
alice note write three
lab restart alice
alice init
alice note read
expect alice output = three
`

// outage is a suite in which faults affect the bootstrap service. They do not affect the
// coordinator, which asks for the size of the roster.
const outage = `peers alice bob carol
bob init
lab partition alice | bootstrap
! alice bootstrap list
lab heal
lab latency 200ms carol <-> bootstrap
carol bootstrap list
expect carol event command line="bootstrap list" duration_ns~^[0-9]{9,}$
lab partition bootstrap | *
expect bob roster size = 1
! all bootstrap list
lab heal
all init
expect all members alive = 3
`

// crash is a suite in which a killed peer finds what its application has synced. It knows its group
// without the bootstrap service.
const crash = `peers alice bob
all init
expect all members alive = 2
lab sleep 1s
lab bootstrap stop
alice note write kept --sync
alice note write lost
lab kill alice
lab restart alice
alice init
expect all within 1m members alive = 2
alice note read
expect alice output = kept
`

// links is a suite with links. 100 kB need 0.8 s on the uplink, and a ping passes 20 ms twice.
const links = `peers alice bob
profile wan
link alice up 1Mbit/s latency 20ms
all init
expect all within 1m members alive = 2
lab heal
alice ping bob
alice ping bob
expect alice json rtt ~ /^4[0-4][.m]/
repeat 20 as i
  alice msg $i:TEXT
end
expect bob never 750ms event message text~^20:
expect bob within 300ms event message text~^20:
`

// TestLinks also checks that a run without links does not share its beginning with one that has them.
func TestLinks(t *testing.T) {
	t.Parallel()
	spec := specOf(42, strings.Replace(links, "TEXT", strings.Repeat("x", 5000), 1))
	parsed, err := spec.Parse([]func() app.App{func() app.App { return chat.New() }})
	if err != nil {
		t.Fatal(err)
	}
	spec.Gossip = parsed.Profile()
	for _, given := range []network.Links{{}, {}, parsed.Links} {
		spec.Links = given
		r, err := run(t, spec)
		if err != nil || r.OK() == given.Empty() {
			t.Errorf("with the links %v: got the error %v and the failures %+v", given, err, r.Failures())
		}
	}
}

// TestFaults runs suites with faults, twice with the same seed.
func TestFaults(t *testing.T) {
	t.Parallel()
	for name, src := range map[string]string{"bootstrap": outage, "crash": crash, "disks": disks} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			first, err := run(t, specOf(42, src))
			if err != nil || !first.OK() {
				t.Fatalf("the run failed: error %v, failures %+v", err, first.Failures())
			}
			again, err := run(t, specOf(42, src))
			if err != nil {
				t.Fatal(err)
			}
			if diff := sim.Diff(first, again); diff != "" {
				t.Errorf("two runs with the same seed differ: %s", diff)
			}
		})
	}
}
