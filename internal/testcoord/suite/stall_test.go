package suite

import (
	"strings"
	"testing"
)

func TestStallMistakes(t *testing.T) {
	t.Parallel()
	const cannot = `the runner "process" cannot stall a goroutine`
	for _, c := range []struct{ runner, lines, want string }{
		{"sim", "lab stall alice", "missing stall duration; example: lab stall alice for 500ms"},
		{"process", "lab stall alice for 1s", cannot},
		{"process", "lab chaos stall for 1s", cannot},
		{"process", "faults for 5s\nlab stall alice at 1s for 1s\nend", cannot},
	} {
		_, err := Parse("x.lab", []byte(c.lines), Options{Table: chatTable(t), Runners: runners, Runner: c.runner})
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q: got the error %v, want %q", c.lines, err, c.want)
		}
	}
}
