package interp

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/testcoord/crew"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// afterLog runs lines after alice has printed a log, and has emitted the events "join" and "voted".
func afterLog(t *testing.T, lines string) (passed bool, output string) {
	t.Helper()
	log := `{"level":"WARN","msg":"stored","size":150,"text":"hidden","peer":{"id":"007"}}
level=info msg=stored size=50 note="a \"b\""
{"body":"` + strings.Repeat("x", 2000) + `","level":"ERROR","msg":"long","size":7}
event=deliver id=m1 hops=2 kind=eager
{"event":"deliver","id":"m2","hops":6}
event=lost peer=bob kind=crash
event=voted
{"event":"user came"}
waiting for event=deliver
`
	const before = "peers alice bob\nall init\nlab sleep 2s\nalice emit join\nalice emit voted\n"
	l, r, _ := runSuite(t, before+lines+"\n", testOptions{}, func(l *fakeLab, _ context.CancelFunc) {
		time.Sleep(time.Second)
		for _, e := range new(crew.LogLines).Add([]byte(log)) {
			e.Node = "alice"
			l.c.CaptureEvent(e)
		}
	})
	return r.Failed == 0, l.out.String()
}

func TestLevelsOfALogWithoutLevels(t *testing.T) {
	t.Parallel()
	const plain = "node1: 2030/01/01 12:00:00 main.go:8: [ERR] cannot deliver\n"
	for _, check := range []string{
		"expect alice never 2s event log_line level=error",
		"lab sleep 2s\nexpect alice never 1s event log_line level>=warn",
		"lab sleep 2s\nexpect alice event log_line level=error x 0",
		"invariant at most 0 of all event log_line level=error\nlab sleep 2s",
	} {
		for log, want := range map[string]bool{
			"": true, "a banner\nINFO up\n": true, "listening\n": true, "for more info, see the manual\n": true,
			plain: false, "listening\napp <error> disk full\n": false,
		} {
			l, r, _ := runSuite(t, "peers alice\n"+check, testOptions{}, func(l *fakeLab, _ context.CancelFunc) {
				time.Sleep(time.Second)
				for _, e := range new(crew.LogLines).Add([]byte(log)) {
					e.Node = "alice"
					l.c.CaptureEvent(e)
				}
			})
			if out := l.out.String(); r.OK() != want || strings.Contains(out, "no log line has a level") == want {
				t.Errorf("with the log %q:\n%s", log, out)
			}
		}
	}
}

func TestEventsAndFieldsOfLogLines(t *testing.T) {
	t.Parallel()
	for _, line := range []string{
		"expect alice event log_line msg=stored size>100 x 1",
		"expect alice event log_line size<100 x 2",
		"expect alice event log_line level=error msg=long x 1",
		"expect alice event log_line level=warn text~hidden peer.id=007 x 1",
		`expect alice event log_line note='a "b"' x 1`,
		"expect alice event log_line text=hidden,b=c x 0",
		"expect alice event log_line x 9",
		"expect alice event deliver x 2",
		"expect alice event deliver kind=eager x 1",
		"expect alice event deliver hops>=6 id=m2 x 1",
		"expect alice event custom kind=lost peer=bob x 1",
		`expect alice event custom kind="user came" x 1`,
		"expect alice event custom x 2",
		"invariant at most 1 of all event deliver per id",
		"invariant at most 1 of all event log_line msg=stored per size",
	} {
		if passed, out := afterLog(t, line); !passed || strings.Contains(out, "note ") && !strings.Contains(line, "note") {
			t.Errorf("%s: want a pass without a note, got:\n%s", line, out)
		}
	}
}

func TestSpellingOfEvents(t *testing.T) {
	t.Parallel()
	const pass, fail, typo = true, false, `no peer logged an event lots`
	for _, tt := range []struct {
		lines string
		want  bool
		says  string
	}{
		{"expect alice event join", pass, ""},
		{"expect bob never 1s event join", pass, ""},
		{"expect bob never 1s event custom kind=lots", pass, ""},
		{"[kubernetes] expect bob never 1s event lots", pass, ""},
		{"expect bob never 1s event lots", fail, `did you mean "lost"?`},
		{"expect bob event lots x 0", fail, typo},
		{"expect bob within 1s event lots", fail, typo},
		{"v = lots\nexpect bob never 1s event $v", fail, typo},
		{"invariant at most 0 of all event lots", fail, typo},
		{"measure m from join to lots", fail, typo},
		{"sometimes all event lots", pass, typo},
		{"expect bob never 1s event delivr", pass, `did you mean "deliver"?`},
		{"expect alice event lost x 0", pass, "to match these log lines, write custom kind=lost"},
		{"expect alice event voted x 2", pass, "from both app.Emit and log lines"},
		{"expect alice never 1s event log_line txt~boom", fail, `did you mean "text"?`},
		{"expect alice never 1s event log_line szie>1", pass, `no event log_line had a field "szie"`},
		{"expect alice event log_line msg=stored size>200", fail, ""},
	} {
		passed, out := afterLog(t, tt.lines)
		if passed != tt.want || !strings.Contains(out, tt.says) || tt.says == "" && strings.Contains(out, "no peer logged") {
			t.Errorf("%q: want passed = %t and %q, got:\n%s", tt.lines, tt.want, tt.says, out)
		}
	}
}

// If such an event caused a question, a server that logs its requests would be asked without pause.
func TestEventOfLogLineCausesNoQuestion(t *testing.T) {
	t.Parallel()
	const text = "peers alice\ninvariant all answer echo a = a\nall init\nlab sleep 3s\n"
	l, _, _ := runSuite(t, text, testOptions{}, func(l *fakeLab, _ context.CancelFunc) {
		time.Sleep(time.Second)
		for range 100 {
			time.Sleep(10 * time.Millisecond)
			e := event.OfLine(&eventv1.LogLine{Text: "event=request"})
			e.Node = "alice"
			l.c.CaptureEvent(e)
		}
	})
	_, basis, _ := strings.Cut(l.out.String(), "based on ")
	var samples int
	if _, err := fmt.Sscan(basis, &samples); err != nil || samples > 45 {
		t.Errorf("want about 10 samples each second, got:\n%s", l.out.String())
	}
}
