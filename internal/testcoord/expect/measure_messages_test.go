package expect_test

import (
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/measure"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/words"
)

func TestTheLineSaysWhatADurationMeans(t *testing.T) {
	t.Parallel()
	const (
		ping = "1 alice tells bob ping / 2 bob message alice ping / "
		pong = ping + "3 bob tells alice pong / 5 alice message bob pong / "
		drop = ping + "3 alice tells bob x / 5 alice dropped x bob lost / "
	)
	for _, tt := range []struct{ line, log, want string }{
		{"sent to message", pong, "bob 1s, alice 2s"},
		{"sent to message within 9s at others", pong, "bob 1s, alice 2s"},
		{"sent to message text=pong within 9s", pong, "alice 2s"},
		{"sent text=ping to message within 9s at origin", pong, "alice 4s"},
		{"sent text=ping to message within 9s at origin", ping + "3 alice message carol hi", "alice never"},
		{"sent text~^pi to message within 9s at origin", pong + "6 alice tells bob pi / 7 alice message bob pong", "alice 4s, alice never"},
		{"sent to message within 9s", "1 alice sent x bob carol / 2 bob message alice x", "bob 1s, carol never"},
		{"sent to message within 9s at others", "1 alice sent x bob / 2 bob message alice x", "bob 1s, carol never"},
		{"sent to message within 9s", "1 alice tells bob x / 2 bob message carol y", "bob never"},
		{"sent to message", drop, "bob 1s, bob never"},
		{"sent to message text=ping", drop, "bob 1s"},
		{"sent to message", drop + "6 bob message alice x", "bob 1s, bob 3s"},
		{"sent to message", drop + "4 bob kill", "bob 1s"},
		{"joined to left", "1 alice joined bob carol / 3 alice left carol", "alice 2s"},
		{"joined to left within 9s", "1 alice joined bob carol / 3 alice left carol", "alice 2s, alice never"},
		{"sent text=1.1 to message within 9s", "1 alice tells bob 1.10", ""},
	} {
		l := words.Line{Src: "measure m from " + tt.line}
		if err := l.Split(nil); err != nil {
			t.Fatal(err)
		}
		m, err := expect.ReadDurations(&expect.Env{}, l)
		if err != nil {
			t.Fatal(err)
		}
		run := readRun(t, "0 all starts\n"+strings.ReplaceAll(tt.log, "/", "\n"), time.Minute)
		got := m.Compute(run, 0, measure.Requests{}).Parts[0]
		values := phrase.Each(got.Samples, func(s record.Sample) string { return s.Peer + " " + got.Format(s.Value) })
		if strings.Join(values, ", ") != tt.want {
			t.Errorf("%s, with %s: got %q, want %s", tt.line, tt.log, values, tt.want)
		}
	}
}
