package interp

import "testing"

// In these suites, "lab sleep 1ms" lets all events reach the coordinator before "always" evaluates them.
func TestAlways(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, `peers alice bob carol
alice,bob init
alice msg one
lab sleep 1ms
expect alice,bob always 200ms members alive = 2
expect bob always 200ms event message from=alice x 1
expect alice,bob always 100ms members exclude carol
`, testOptions{}, nil)
	if err != nil || !r.OK() {
		t.Errorf("error %v, result %+v, want a passed run\n%s", err, r, l.out.String())
	}
}

func TestAlwaysFails(t *testing.T) {
	t.Parallel()
	for src, want := range map[string]string{
		"expect all always 5s members alive = 3":                                   "members alive = 3 is false at alice",
		"alice sleep 100ms &\nexpect all always 5s event message x 0 &\nbob msg x": "event message x 0 became false at alice",
		"expect bob always 5s members alive = 2 &\nlab stop bob":                   "(stop)", // bob is ending or has ended
		"expect all always 5s members alive = 2 &\nlab stop bob":                   "members alive = 2 became false at alice",
	} {
		l, r, err := runSuite(t, "peers alice bob\nall init\nlab sleep 1ms\n"+src+"\n", testOptions{}, nil)
		if err != nil || r.OK() {
			t.Errorf("%q: passed %v, error %v, want a failed run", src, r.OK(), err)
		}
		wantOutput(t, l, want, "wanted  always for 5s")
	}
}

// TestEndedPeersAreNotChecked checks that a running expectation continues when the suite ends some
// of its peers.
func TestEndedPeersAreNotChecked(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, `peers alice bob carol
group some = bob carol
all init
lab sleep 1ms
expect all never 2s event suspected &
expect some never 2s event message &
expect alice,bob always 2s members include alice &
expect all never 2s metric heard_total{from="alice"} > 0 &
lab kill bob
lab restart carol
lab stop carol
expect all never 100ms event message
`, testOptions{}, nil)
	if err != nil || !r.OK() {
		t.Errorf("error %v, result %+v, want a passed run\n%s", err, r, l.out.String())
	}
}

// TestOtherPeersAreChecked checks which expectations fail even if the suite itself has ended a peer.
func TestOtherPeersAreChecked(t *testing.T) {
	t.Parallel()
	for src, want := range map[string]string{
		"expect all never 2s event lost &\nlab kill bob":                     "event lost became true at alice",
		"expect all never 2s event voted &\nlab restart all\nbob emit voted": "event voted became true at bob",
		"expect bob never 2s event lost &\nlab kill bob":                     "bob ",
		"lab kill bob\nexpect alice,bob never 1s event message":              "bob was killed by the suite",
		"expect all within 2s event message &\nlab kill bob":                 "bob ",
	} {
		l, r, err := runSuite(t, "peers alice bob\nall init\n"+src+"\n", testOptions{}, nil)
		if err != nil || r.OK() {
			t.Errorf("%q: passed %v, error %v, want a failed run", src, r.OK(), err)
		}
		wantOutput(t, l, "FAIL", want)
	}
}
