package interp

import (
	"context"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/testcoord/suite"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// lastStep runs a suite in which alice logs a warning and an error. It reports whether the last line
// passed, and returns the output.
func lastStep(t *testing.T, lines string) (passed bool, output string) {
	t.Helper()
	const before = `peers alice bob
all init
lab sleep 2s
alice emit elected term=5 role=leader took=1.5s x=7 sum=a=1,b=2 sign==1
alice emit elected term=10
alice emit link a->b=3
alice msg <3 and more
`
	l, r, _ := runSuite(t, before+lines+"\n", testOptions{}, func(l *fakeLab, _ context.CancelFunc) {
		time.Sleep(time.Second)
		log := l.runner.get("alice").log
		for _, level := range []string{"warn", "error"} {
			log.Emit(&eventv1.Event{What: &eventv1.Event_LogLine{LogLine: &eventv1.LogLine{Level: level, Text: "Boom"}}})
		}
		log.Emit(&eventv1.Event{What: &eventv1.Event_Command{Command: &eventv1.Command{Line: "slow", DurationNs: 2e9}}})
	})
	return r.Failed == 0, l.out.String()
}

// TestEventTests checks how many events each way to write a test selects.
func TestEventTests(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ event, count string }{
		{"elected term>=5", "2"}, {"elected term>5", "1"}, {"elected term<5", "0"}, {"elected term<=5", "1"},
		{"elected term >= 6", "1"}, {"elected term>= 6", "1"}, {"elected term >=6", "1"}, {"elected term>4 term<6", "1"},
		{"elected term = 5", "1"}, {"elected term==5", "1"}, {"elected term == 5", "1"}, {"elected term != 5", "1"},
		{"elected term>$five", "1"}, {"elected term > $five", "1"}, {"$kind term=5", "1"},
		{"elected role ~ ^l", "1"}, {"elected role=~^l", "1"}, {"elected role~/LEAD/i", "1"}, {"elected role=", "1"},
		{"elected took>900ms", "1"}, {"elected took<900ms", "0"}, {"elected x=7", "1"}, {`elected "x">6`, "1"},
		{`link "a->b"=3`, "1"}, {"elected sum=a=1,b=2", "1"}, {`elected sign="=1"`, "1"}, {"elected sign=$sign", "1"},
		{"log_line level=ERROR", "1"}, {"log_line level=Warning", "1"}, {"log_line level=$loud", "1"},
		{"log_line level!=ERROR level!=WRN", "0"}, {"log_line level~ERR", "1"}, {"log_line level~^(warning|error)$", "2"},
		{"log_line level~error|fatal", "1"}, {"log_line level~in", "0"}, {`log_line level=""`, "0"},
		{"log_line text=Boom", "2"}, {"log_line level>=warn", "2"}, {"log_line level<error", "1"},
		{"command line=slow ok=No", "1"}, {"command line=slow ok=True", "0"},
		{"command line=slow duration_ns>1s", "1"}, {"command line=slow duration_ns>3s", "0"},
	} {
		passed, out := lastStep(t, "five = 5\nloud = ERROR\nsign = =1\nkind = elected\nexpect alice event "+tt.event+" x "+tt.count)
		if !passed || strings.Contains(out, "note") {
			t.Errorf("%s: want %s events and no note, got:\n%s", tt.event, tt.count, out)
		}
	}
}

// TestMeanings checks lines that could be misread. says is part of their output.
func TestMeanings(t *testing.T) {
	t.Parallel()
	const pass, fail = true, false
	for _, tt := range []struct {
		lines string
		want  bool
		says  string
	}{
		{"invariant at most 0 of all event elected term >= 6", fail, ""},
		{"bob emit elected term=6\ninvariant all agree on event elected term > 5 term", fail, "but"},
		{"v = loud\nexpect alice never 1s event log_line level=$v", fail, `invalid level "loud"`},
		{"v = alice,bob\nexpect alice never 1s event lost peer=$v", fail, "takes a single peer"},
		{"v = elected\nexpect alice never 1s event $v &\nalice emit elected", fail, "became true"},
		{"expect alice metric members{state=ALIVE} = 2", pass, ""},
		{"expect bob event message text=<3 x 0", pass, ""},
		{"measure m from command line = slow to message from = alice by all !bob\nexpect measure m max < 1m", fail, "at alice"},

		{"alice echo salt and pepper\nexpect alice output = salt and pepper", pass, ""},
		{"alice echo a = 1 and b = 2\nexpect alice output = a = 1 and b = 2", pass, ""},
		{"alice echo locked for 5s\nexpect alice output = locked for 5s", pass, ""},
		{"alice echo this or that\nexpect alice output ~ /this or that/", pass, ""},
		{"alice echo a\nexpect alice never 1s output = salt and pepper", pass, ""},
		{"alice echo a\nexpect alice never 1s output ~ /b or c within 5s/", pass, ""},
		{"alice echo a\nexpect alice never 1s output = 5 per second", pass, ""},
		{"alice echo a or b\nexpect alice never 1s output = \"a or b\"", fail, "became true"},
		{"expect all agree on echo select a from t where b = 1 and c = 2", pass, ""},
		{"expect all agree on \"echo ready for 5s\"", pass, ""},
		{"alice echo done\nexpect alice output = done within 5s", fail, `"within 5s" is read as text`},
		{"alice status\nexpect alice json name = alice or bob", fail, `"or bob" is read as text`},
		{"alice echo a b\nexpect alice output = 'a' b", pass, ""},
		{"v = a\nexpect $v = a or b", fail, `"or b" is read as text`},
		{"expect 1 of all answer echo a = a per term", fail, `"per term" is read as text`},
		{"invariant all answer echo a = a within 1s", fail, `"within 1s" is read as text`},
		{"expect alice never 1s answer echo a != a;", fail, `";" is read as text; remove the semicolon`},
		{`invariant all answer echo a != "a;"`, pass, ""},
		{"alice echo a;\nexpect alice output = a;", pass, ""},
		{"alice echo a\nexpect alice never 1s output ~ &amp;", pass, ""},
		{"alice echo a\nexpect alice output = a // note", fail, "a comment begins with #"},

		{"expect alice never 1s event elected trem>=3", pass, `note no event elected had a field "trem", only`},
		{"expect alice never 1s event custom kind=elected trem=$SELF", pass, `had a field "trem"`},
		{"v = elected\nexpect alice never 1s event $v trem=3", pass, `had a field "trem"`},
		{"invariant at most 0 of all event elected trem=3", pass, `term, took, x: invariant at most 0 of`},
		{"measure m from elected trem=3 to message", pass, `had a field "trem"`},
		{"expect alice never 1s event elected took>3", pass, `had a comparable value in field took; got values such as "1.5s"`},
		{"expect alice event log_line text=*oo* x 0", pass, `a log line had "oo", but text= compares whole lines`},
		{"expect bob never 1s event shown view=message", pass, `view "message" had no lines, but "messages" did`},
	} {
		if passed, out := lastStep(t, tt.lines); passed != tt.want || !strings.Contains(out, tt.says) {
			t.Errorf("%q: want passed = %t and %q, got:\n%s", tt.lines, tt.want, tt.says, out)
		}
	}
}

func TestNoNoteWithoutEvents(t *testing.T) {
	t.Parallel()
	if passed, out := lastStep(t, "expect alice never 1s event broken key=a"); !passed || strings.Contains(out, "note") {
		t.Errorf("want a pass without a note, got:\n%s", out)
	}
}

// TestTailsThatWouldPass checks that each form rejects a tail with which it could never fail.
func TestTailsThatWouldPass(t *testing.T) {
	t.Parallel()
	for _, line := range []string{
		"expect all answer role != x", "expect all never 1s answer role = x", "sometimes all answer role != x",
		"invariant all answer role != x", "invariant all within 1s answer status json role != x",
		"invariant at most 1 of all answer role = x", "expect 0 of all answer role = x", "expect 2 of all answer role != x",
		"expect $n of all answer role = x", "expect $n of all answer role != x",
		"expect alice never 1s output ~ /x/", "expect $n != x", "invariant at most 0 of all event elected role=x",
	} {
		for _, tail := range []string{"", " ;", " // note", " //note", " /* note */", " within 1s", " or y", " for 2s"} {
			src := "peers alice bob\nn = 2\n" + line + tail + "\n"
			if _, err := suite.Parse("x.lab", []byte(src), suite.Options{Table: fakeTable(nil)}); (err == nil) != (tail == "") {
				t.Errorf("%s%s: got the error %v", line, tail, err)
			}
		}
	}
}
