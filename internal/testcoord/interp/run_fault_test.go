package interp

import (
	"context"
	"slices"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

// TestFaults checks that running, restarted and resumed peers receive all faults and heals in
// order.
func TestFaults(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, `peers alice bob carol
all noop
lab freeze carol
lab partition alice | bob carol
lab latency 100ms±20ms alice -> bob on packets for 10s
lab loss 10%
lab heal alice bob
lab restart bob
lab thaw carol
lab sleep 1s
lab heal
lab restart bob
lab sleep 1s
`, testOptions{}, nil)
	if err != nil || !r.OK() {
		t.Fatalf("passed %v, error %v, want a passed run\n%s", r.OK(), err, l.out.String())
	}
	rules := []string{"partition alice | bob carol as lab1", "latency 100ms±20ms alice -> bob on packets for 10s as lab2", "loss 10% as lab3", "heal alice bob"}
	for name, want := range map[string][]string{
		"alice": append(slices.Clone(rules), "heal"),
		"bob":   append(append(slices.Clone(rules), rules...), "heal", "heal"),
		"carol": append(slices.Clone(rules), "heal"),
	} {
		if got, want := l.told(name), strings.Join(want, "; "); got != want {
			t.Errorf("%s received\n%s\nwant\n%s", name, got, want)
		}
	}
}

// kernel implements Faults. It only records the rules of each call.
type kernel struct{ did []string }

func (k *kernel) Set(_ context.Context, rules []network.Fault) error {
	texts := phrase.Each(rules, network.Fault.String)
	k.did = append(k.did, strings.Join(texts, ", "))
	return nil
}

// TestFaultsOfTheRunner checks that peers receive no fault commands if the runner makes the faults.
func TestFaultsOfTheRunner(t *testing.T) {
	t.Parallel()
	k := &kernel{}
	l, r, err := runSuite(t, `peers alice bob carol
all noop
lab partition alice | bob carol
lab loss 10% for 1s
lab sleep 2s
lab heal alice bob
lab heal alice carol
lab loss 20%
lab heal
`, testOptions{RunOptions: RunOptions{Options: crew.Options{Faults: k}}}, nil)
	const cut = "partition alice | bob carol as lab1"
	if want := []string{cut, cut + ", loss 10% for 1s as lab2", cut, "partition alice | bob carol except alice bob as lab1", "", "loss 20% as lab3", ""}; err != nil || !r.OK() || !slices.Equal(k.did, want) {
		t.Errorf("error %v, passed %v, faults %q, want a passed run with %q", err, r.OK(), k.did, want)
	}
	if got := l.told("alice"); got != "" {
		t.Errorf("alice received %s", got)
	}
}

// TestFaultsOfTheRunnerAreEvents checks that the runner's faults appear in the event logs of the
// peers.
func TestFaultsOfTheRunnerAreEvents(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, `peers alice bob carol
all noop
lab partition alice | bob carol
lab loss 10% for 1s
expect all event fault active=true x 2
lab sleep 2s
expect all event fault rule~^loss active=false x 1
lab heal alice bob
expect all event fault rule~"except alice bob" active=true x 1
lab restart carol
expect carol event fault rule~"except alice bob" active=true x 2
lab heal
expect all event fault rule~"except alice bob" active=false x 1
`, testOptions{RunOptions: RunOptions{Options: crew.Options{Faults: &kernel{}}}}, nil)
	if err != nil || !r.OK() {
		t.Errorf("error %v, want a passed run\n%s", err, l.out.String())
	}
}

// TestFaultsHaveNoOutput checks that fault commands do not affect expectations about output.
func TestFaultsHaveNoOutput(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, "peers alice bob\nalice echo two words\nlab loss 10%\nexpect alice output = \"two words\"\n", testOptions{}, nil)
	if err != nil || !r.OK() {
		t.Errorf("error %v, want a passed run\n%s", err, l.out.String())
	}
}

// told returns the fault commands that a peer has received, in all its lives.
func (l *fakeLab) told(name string) string {
	return strings.Join(shownAt(l, name, "faults"), "; ")
}

// TestHealWhileFrozen checks that a peer that is frozen during "lab heal" has no faults
// afterwards.
func TestHealWhileFrozen(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, `peers alice bob
lab     partition alice | bob as cut
lab     freeze bob
lab     heal
lab     thaw bob
lab     loss 5% as lossy
lab     heal
lab     restart bob
alice   echo x
expect  alice output = x
lab     heal alice bob
expect  alice output = x           # the fault commands of the coordinator do not change the output
`, testOptions{}, nil)
	if err != nil || !r.OK() {
		t.Fatalf("error %v, result %+v, want a passed run\n%s", err, r, l.out.String())
	}
	const once = "partition alice | bob as cut; heal; loss 5% as lossy; heal; heal alice bob"
	if got := l.told("alice"); got != once {
		t.Errorf("alice received %s", got)
	}
	if got, want := l.told("bob"), strings.Replace(once, "; heal alice bob", "; heal; heal alice bob", 1); got != want {
		t.Errorf("bob received %s", got)
	}
}

// TestHealByID checks that a healed fault stays healed at restarted and resumed peers, and that an
// unknown ID is an error.
func TestHealByID(t *testing.T) {
	t.Parallel()
	const src = `peers alice bob
lab     partition alice | bob as cut
lab     loss 5%
lab     freeze bob
lab     heal cut
lab     thaw bob
lab     restart alice
lab     heal lab1
lab     loss 7% as cut
lab     restart alice
lab     heal cut
lab     heal cut
`
	l, r, err := runSuite(t, src, testOptions{}, nil)
	if f := r.Failures(); err != nil || len(f) != 1 || !strings.HasPrefix(f[0].Err, `no such fault: "cut"; "lab" has injected none; `) {
		t.Errorf("error %v, failures %+v, want only the last step to fail", err, f)
	}
	const set = "partition alice | bob as cut; loss 5% as lab1; "
	if got, want := l.told("bob"), set+set+"heal cut; heal lab1; loss 7% as cut; heal cut"; got != want {
		t.Errorf("bob received\n%s\nwant\n%s", got, want)
	}
	if got, want := l.told("alice"), set+"heal cut; "+set+"heal cut; heal lab1; loss 7% as cut; loss 5% as lab1; heal lab1; loss 7% as cut; heal cut"; got != want {
		t.Errorf("alice received\n%s\nwant\n%s", got, want)
	}
	k := &kernel{}
	_, r, err = runSuite(t, src, testOptions{RunOptions: RunOptions{Options: crew.Options{Faults: k}}}, nil)
	if want := []string{"partition alice | bob as cut", "partition alice | bob as cut, loss 5% as lab1", "loss 5% as lab1", "", "loss 7% as cut", ""}; err != nil || len(r.Failures()) != 1 || !slices.Equal(k.did, want) {
		t.Errorf("faults of the runner: error %v, failures %+v, faults %q, want %q", err, r.Failures(), k.did, want)
	}
}

// TestFaultsAfterRestart checks that restarted and resumed peers receive a temporary fault
// with its remaining time.
func TestFaultsAfterRestart(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, `peers alice bob carol
lab     freeze carol
lab     partition alice | bob for 3s as cut
lab     sleep 1s
lab     restart bob
lab     thaw carol
lab     sleep 2s
lab     restart alice
lab     loss 5% as lossy
lab     loss 7% for 400us as lossy
lab     sleep 1s
lab     restart alice
`, testOptions{}, nil)
	if err != nil || !r.OK() {
		t.Fatalf("error %v, result %+v, want a passed run\n%s", err, r, l.out.String())
	}
	for name, want := range map[string]string{
		"alice": "partition alice | bob for 3s as cut; loss 5% as lossy; loss 7% for 400µs as lossy",
		"bob":   "partition alice | bob for 3s as cut; partition alice | bob for 2s as cut; loss 5% as lossy; loss 7% for 400µs as lossy",
		"carol": "partition alice | bob for 2s as cut; loss 5% as lossy; loss 7% for 400µs as lossy",
	} {
		if got := l.told(name); got != want {
			t.Errorf("%s received %s", name, got)
		}
	}
}

// TestLinksOfSeveral checks that the coordinator replaces groups, ranges and lists in faults by the
// names of the peers.
func TestLinksOfSeveral(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, `peers alice bob p[1..3]
group   left = alice bob
lab     partition left | p[1..2] as cut
lab     partition alice,p1 -> p[2..3] as other
lab     heal left p1,p2
`, testOptions{}, nil)
	if err != nil || !r.OK() {
		t.Fatalf("error %v, result %+v, want a passed run\n%s", err, r, l.out.String())
	}
	const want = "partition alice bob | p1 p2 as cut; partition alice p1 -> p2 p3 as other; " +
		"heal alice p1; heal alice p2; heal bob p1; heal bob p2"
	if got := l.told("p3"); got != want {
		t.Errorf("p3 received %s", got)
	}
}

func TestMembersIncludeSeveral(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, `peers alice bob p[1..3]
group   left = alice bob
left,p1 init
expect  left members include left,p1
expect  left members exclude p[2..3]
`, testOptions{}, nil)
	if err != nil || !r.OK() {
		t.Fatalf("error %v, result %+v, want a passed run\n%s", err, r, l.out.String())
	}
	for _, src := range []string{"include left,p2", "exclude p[1..2]"} {
		if _, r, err := runSuite(t, "peers alice bob p[1..3]\ngroup left = alice bob\nleft,p1 init\nexpect left members include left,p1\nexpect left within 1s members "+src+"\n", testOptions{}, nil); err != nil || r.OK() {
			t.Errorf("%s: the run passed or could not start: %v", src, err)
		}
	}
}
