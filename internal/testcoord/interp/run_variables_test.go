package interp

import (
	"strings"
	"testing"
)

func TestVariables(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, `param greeting = "good day"
peers alice bob
group both = alice,bob
all init
n = both member count
expect $n = 3
expect $n < 10
expect $n != 30
expect $n ~ /^3$/
who = bob
word = $who echo "$greeting, $SELF ($I of $n) on $RUNNER with $SEED"
expect $word = "good day, bob (2 of 3) on process with 7"
alice echo '$n' ${n}3 5$ \$n
expect alice output = '$n 33 5$ \3'
t = 1500ms
expect $t >= 1s
lab sleep $t
all echo I am $SELF
expect all output = "I am $SELF"
expect all output ~ /^I am $SELF$/
all msg from $SELF
expect all never 100ms event message from=$SELF
`, testOptions{RunOptions: RunOptions{Seed: 7}}, nil)
	if err != nil || !r.OK() {
		t.Errorf("error %v, result %+v, want a passed run\n%s", err, r, l.out.String())
	}
	wantOutput(t, l, `n = "3"`)
}

// TestLateVariables checks lines whose meaning depends on the value of a variable.
func TestLateVariables(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, `peers alice bob
verb = kill
[sim] lab $verb alice
alice noop
lab $verb bob
n = 5 # $SELF is no variable in a comment
m = $n # nor is $SELF
text = '$SELF and $I'
expect $text = '$SELF and $I'
`, testOptions{}, nil)
	if err != nil || !r.OK() {
		t.Errorf("error %v, result %+v, want a passed run\n%s", err, r, l.out.String())
	}
	wantStatuses(t, l, r, "2 ok", "3 skip", "4 ok", "5 ok", "6 ok", "7 ok", "8 ok", "9 ok")
}

// TestOutputOfAStepThatFails checks that a failed step of a verbose run shows the output of all its
// commands, even of those that passed.
func TestOutputOfAStepThatFails(t *testing.T) {
	t.Parallel()
	const src = "peers alice bob\nn = all echo $SELF\n"
	l, _, err := runSuite(t, src, testOptions{Verbose: true}, nil)
	if err != nil {
		t.Fatal(err)
	}
	wantOutput(t, l, "the peers do not agree")
	wantOutput(t, l, "alice | alice")
	wantOutput(t, l, "bob | bob")
	l, _, err = runSuite(t, src, testOptions{}, nil)
	if err != nil || strings.Contains(l.out.String(), "alice | ") {
		t.Errorf("error %v, want no output of passed commands without Verbose:\n%s", err, l.out.String())
	}
}

func TestVariablesFail(t *testing.T) {
	t.Parallel()
	for src, want := range map[string]string{
		"n = all echo $SELF\n":                   `the peers do not agree on the value of $n`,
		"n = alice fail\n":                       "this command always fails",
		"n = x\nalice sleep $n":                  `"x" is not a duration`,
		"n = x\n$n noop":                         `unknown peer "x"`,
		"n = 5\nexpect $n = 6":                   `it is "5"`,
		"n = abc\nexpect $n > 5":                 "> compares numbers",
		"[sim] n = 5\nalice echo $n":             "$n has no value, because the line that sets it did not run",
		"n = nobody\nlab partition $n | bob":     `unknown peer "nobody"`,
		"n = x\nexpect alice members alive = $n": `"x" is not a whole number`,
	} {
		l, r, err := runSuite(t, "peers alice bob\n"+src+"\n", testOptions{}, nil)
		if err != nil || r.OK() {
			t.Errorf("%q: passed %v, error %v, want a failed run", src, r.OK(), err)
		}
		wantOutput(t, l, want)
	}
}

func TestWho(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, `peers alice bob carol dave
all init
alice msg one
expect others event message from=alice text=one
others msg two
any echo hello
n = any 2 member count
others noop
lab partition alice | bob
lab stop any
lab kill any 3
`, testOptions{RunOptions: RunOptions{Seed: 3}}, nil)
	if err != nil || !r.OK() {
		t.Errorf("error %v, result %+v, want a passed run\n%s", err, r, l.out.String())
	}
	wantOutput(t, l, "any is ")
	var chosen []string
	for range 2 {
		again, _, _ := runSuite(t, "peers p[1..9]\nrepeat 5\n  any noop\nend\n", testOptions{RunOptions: RunOptions{Seed: 3}}, nil)
		var lines []string
		for line := range strings.Lines(again.out.String()) {
			if strings.Contains(line, "any is") {
				lines = append(lines, strings.TrimSpace(line))
			}
		}
		chosen = append(chosen, strings.Join(lines, ";"))
	}
	if chosen[0] != chosen[1] || strings.Count(chosen[0], "any is") != 5 {
		t.Errorf("two runs with the same seed chose %q, want the same 5 choices", chosen)
	}
	l, r, _ = runSuite(t, "peers alice bob\nlab kill bob\nalice noop\nothers noop\nany 2 noop\nlab kill alice\nany noop\n", testOptions{RunOptions: RunOptions{KeepGoing: true}}, nil)
	wantStatuses(t, l, r, "2 ok", "3 ok", "4 FAIL", "5 FAIL", "6 ok", "7 FAIL")
	wantOutput(t, l, `"others" matches no peer`, "\"any 2\" needs more peers: the suite has 1 peer left", "the suite has stopped all peers")
}

// TestFailureShowsExpectation checks that a failed expectation is shown as typed, but with values
// instead of variables.
func TestFailureShowsExpectation(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, `peers alice bob
all init
n = 7
expect bob within 10ms event message text="m 1 $n" from!=$n text~'^a b' x $n
`, testOptions{}, nil)
	if err != nil || r.OK() {
		t.Errorf("error %v, result %+v, want a failed run", err, r)
	}
	wantOutput(t, l, `event message text="m 1 7" from!=7 text~'^a b' x 7`)
}

// TestActionInVariable checks that a variable can hold the action of a lab step. The action must
// need nothing but peers.
func TestActionInVariable(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, "peers alice\ndo = kill\nlab $do alice\ndo = disk\nlab $do alice\n", testOptions{}, nil)
	if err != nil {
		t.Error(err)
	}
	wantStatuses(t, l, r, "2 ok", "3 ok", "4 ok", "5 FAIL")
	wantOutput(t, l, `"disk" is not an action allowed in a variable: use one of freeze, kill, restart, stop, thaw`)
}
