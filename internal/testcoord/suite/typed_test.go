package suite

import (
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/testcoord/expect"
)

// TestTypographicSigns checks a suite as word processors and web pages change it.
func TestTypographicSigns(t *testing.T) {
	t.Parallel()
	s, err := parse("x.lab", "peers alice bob\u00a0carol\u200b\n"+
		"alice\u2009msg “hello everybody”\n"+
		"expect bob Never 1s event message text=« hello – “x” »\n"+
		"lab partition alice → bob\n"+
		"lab latency 100 ms ± 20 ms alice|bob for 5 s\n")
	if err != nil {
		t.Fatal(err)
	}
	if got := lineOf(t, s.Steps[0]); got != `msg "hello everybody"` {
		t.Errorf("got command %s, want the text without its quotes", got)
	}
	never := s.Steps[1].Action.(*Expect)
	if got := never.Predicate.V.(expect.Event).Tests[0].Want; got != "hello – “x”" || never.When != expect.Never {
		t.Errorf("got %s %q, want never and the text between the outer quotes", never.When, got)
	}
	if got := s.Steps[2].Action.(*Fault).Fault.V.Rule; !got.OneWay {
		t.Errorf("got %s, want a partition in one direction", got)
	}
	if got := s.Steps[3].Action.(*Fault).Fault.V.Rule; got.Delay != 100*time.Millisecond || got.Jitter != 20*time.Millisecond || got.For != 5*time.Second {
		t.Errorf("got %s, want 100ms±20ms for 5s", got)
	}
}

// TestNamesInCommands checks the peers that built-in commands name. Only a command that may fail
// can name others.
func TestNamesInCommands(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"alice tell Bob hi":                   `unknown peer "Bob"; did you mean "bob"?`,
		"alice member info --help":            "",
		"alice fault partition alice | BOB":   `unknown peer "BOB"; did you mean "bob"?`,
		"alice fault heal Bob":                `unknown peer "Bob"; did you mean "bob"?`,
		"alice fault loss 0%":                 "", // the peer rejects it
		"! alice tell Bob hi":                 "",
		"alice tell zoe hi":                   "",
		"? alice fault partition alice | BOB": "",
		"alice tell bob Bob is here":          "",
	} {
		_, err := Parse("x.lab", []byte("peers alice bob\n"+line+"\n"), Options{Table: chatTable(t), Runners: runners})
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got error %v, want %q", line, err, want)
		}
	}
}

// TestLacks checks which lines miss a word at their end.
func TestLacks(t *testing.T) {
	t.Parallel()
	s, err := Parse("a.lab", []byte("peers alice bob\n"), Options{Table: chatTable(t), Runners: runners})
	if err != nil {
		t.Fatal(err)
	}
	for line, want := range map[string]bool{
		"alice": true, "alice member": true, "alice tell bob": true, "lab": true, "lab partition alice": true, "expect": true, "expect alice members": true,
		"alice member list": false, "lab heal": false, "lab heal lab1": false, "expect alice members alive = 2": false, "lab nonsense": false,
	} {
		if got := s.IsIncomplete(line); got != want {
			t.Errorf("%q: got %v, want %v", line, got, want)
		}
	}
	if s.IsIncomplete("peers dora"); s.parser.Names.Peer("dora") {
		t.Error("a line that was only checked has declared a peer")
	}
}
