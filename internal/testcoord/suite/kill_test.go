package suite

import (
	"strings"
	"testing"
)

func TestTornNeedsTheSimulation(t *testing.T) {
	t.Parallel()
	_, err := Parse("x.lab", []byte("lab kill alice torn"), Options{Table: chatTable(t), Runners: runners, Runner: "process"})
	const want = `x.lab:1:16: the runner "process" cannot simulate torn writes; write [sim] before the line to skip it there`
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got error %v, want %q", err, want)
	}
}

// TestChaosSilencesWaitForTheKind has a program that only the end of the suite makes a server or a node.
func TestChaosSilencesWaitForTheKind(t *testing.T) {
	t.Parallel()
	sim := []Runner{{Name: "sim", Can: []Ability{CanNode, CanServer, CanKill, CanRestart, CanCutPower, CanSilence}}}
	for last, want := range map[string]bool{"": true, "n0 call read": false} {
		src := "peers n0 n1\nprogram ./a $PORT\nlab chaos kill for 1m\n" + last
		s, err := Parse("x.lab", []byte(src), Options{Table: table(), Runners: sim, Runner: "sim"})
		if err != nil {
			t.Fatal(err)
		}
		if a, _ := s.Steps[0].Action.(*Chaos); a.Silences != want {
			t.Errorf("%q: got silent kills: %t, want %t", src, a.Silences, want)
		}
	}
}

func TestSilentNeedsOwnNetworks(t *testing.T) {
	t.Parallel()
	const want = `the runner "process" cannot kill a peer silently; write [!process] before the line to skip it there`
	if _, err := parseFor("process", "lab kill alice silent"); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got error %v, want %q", err, want)
	}
}

func TestKillMistakes(t *testing.T) {
	t.Parallel()
	for src, want := range map[string]string{
		"peers alice\nlab kill alice torn process":      `"process" cannot be combined with "torn" or "silent"`,
		"peers alice\nlab kill alice process silent":    `"process" cannot be combined with "torn" or "silent"`,
		"peers alice\nlab kill alice silent silent":     `already set by "silent"`,
		"peers alice\nlab chaos freeze process for 1s":  "this chaos kills no peers",
		"peers alice process\nlab chaos process for 1s": `a peer or group is named "process"`,
		"peers alice\nlab chaos kill,process for 1s":    `unknown chaos kind "process"`,
	} {
		_, err := Parse("x.lab", []byte(src), Options{Table: chatTable(t), Runners: runners, Runner: "sim"})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got the error %v, want %q", src, err, want)
		}
	}
}

// TestProcessAsValue checks that the word is no option in the predicate of chaos.
func TestProcessAsValue(t *testing.T) {
	t.Parallel()
	for _, src := range []string{
		"peers alice bob\nlab chaos when event message text = process for 1s",
		"peers alice process\nlab chaos when event joined peer = process for 1s",
		"peers alice bob\nlab chaos when echo x = a process for 1s",
	} {
		s, err := Parse("x.lab", []byte(src), Options{Table: chatTable(t), Runners: runners, Runner: "sim"})
		if err != nil {
			t.Errorf("%q: %v", src, err)
		} else if s.Chaos[0].Action.(*Chaos).Process {
			t.Errorf("%q: got the option, want a value", src)
		}
	}
}

func TestNeedsPowerCuts(t *testing.T) {
	t.Parallel()
	const src = NeedsPowerCuts + "\nlab kill alice"
	if _, err := parseFor("sim", src); err != nil {
		t.Error(err)
	}
	const want = `the runner "process" cannot simulate power loss; use --runner sim`
	if _, err := parseFor("process", src); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got error %v, want %q", err, want)
	}
}
