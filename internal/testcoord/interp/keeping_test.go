package interp

import (
	"slices"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// pairs begins a suite with the rule that a or b remains, and also c or d.
const pairs = `peers a b c d
rule pairs = role jq '(has("a") or has("b")) and (has("c") or has("d"))'
all init
`

// TestKeeping checks that two lines together keep the rule of one, and go as far as it allows.
func TestKeeping(t *testing.T) {
	t.Parallel()
	for seed := range uint64(6) {
		r := runSeed(t, seed, pairs+"lab chaos kill,partition keeping pairs recovery 300ms for 1m &\nlab chaos freeze every 1s longest 2s for 50s\nwait")
		all, most := absences(r), 0
		for _, a := range all {
			down := downAt(all, a.from, 300*time.Millisecond)
			if len(phrase.Without([]string{"a", "b"}, down)) == 0 || len(phrase.Without([]string{"c", "d"}, down)) == 0 {
				t.Errorf("seed %d: %v are down at %s", seed, down, a.from)
			}
			most = max(most, len(down))
		}
		if most != 2 {
			t.Errorf("seed %d: at most %d peers were down, want 2", seed, most)
		}
	}
}

// TestKeepingAsBlock checks that a block repeats its chaos, although the answers take time.
func TestKeepingAsBlock(t *testing.T) {
	t.Parallel()
	const head = pairs + "a dawdle 70ms\n"
	for seed := range uint64(4) {
		drawn := runSeed(t, seed, head+"lab chaos kill,latency at b,c,d keeping pairs for 30s")
		plain := runSeed(t, seed, head+"faults keeping pairs for 30s\n"+strings.Join(timedFaults(drawn), "\n")+"\nend")
		for _, name := range drawn.Peers[1:] {
			if got, want := lives(plain, name), lives(drawn, name); !slices.Equal(got, want) {
				t.Errorf("seed %d: %s ran %v, want %v", seed, name, got, want)
			}
		}
	}
}

func TestKeepingFailsTheStep(t *testing.T) {
	t.Parallel()
	for lines, want := range map[string]string{
		"lab kill a\nlab chaos kill at b keeping pairs for 9s":          `no fault was injected, because of "keeping pairs" (line 6): without a, b, pairs is broken`,
		"a dawdle 1h\nlab chaos kill at c keeping pairs for 9s":         "without c, a did not answer within 1s",
		"faults keeping pairs for 9s\nlab kill c,d at 1s for 1s\nend":   `"lab kill c,d at 1s for 1s" would break "keeping pairs"`,
		"lab chaos kill when answer role != x keeping endless for 9s":   "rule endless does not terminate",
		"faults keeping endless for 9s\nlab freeze c at 1s for 1s\nend": "rule endless does not terminate",
	} {
		l, r, _ := runSuite(t, "rule endless = role jq 'until(false; .)'\n"+pairs+lines, testOptions{}, nil)
		if len(r.Failures()) != 1 || len(r.TimedFaults) > 0 {
			t.Errorf("%q: got the failures %+v after %q, want one and no fault", lines, r.Failures(), timedFaults(r))
		}
		wantOutput(t, l, want)
	}
	l, _, _ := runSuite(t, "peers alice bob\nbob become panics\nlab chaos kill at alice keeping panics for 9s", testOptions{}, nil)
	wantOutput(t, l, "rule panics panicked: boom", record.StackLabel)
}

// TestKeepingThatNeverHolds checks that faults which take nobody down do not make up for such a rule.
func TestKeepingThatNeverHolds(t *testing.T) {
	t.Parallel()
	for expression, want := range map[string]string{
		`"too few"`: "odd is broken: too few", ".[].x": "expected an object", "empty": "no result",
	} {
		src := "rule odd = role jq '" + expression + "'\n" + pairs + "all become x\nlab chaos kill,latency every 1s keeping odd for 1m"
		l, r, _ := runSuite(t, src, testOptions{}, nil)
		if len(r.Failures()) != 1 || len(r.TimedFaults) == 0 {
			t.Errorf("%s: got the failures %+v after %q, want one after some faults", expression, r.Failures(), timedFaults(r))
		}
		wantOutput(t, l, `no peer could be taken down because of "keeping odd"`, want)
	}
}
