package suite

import (
	"strings"
	"testing"
)

const mixHeader = "peers api\nprogram shop\ncommand create = a\ncommand show id = b\n"

func TestMixNeedsLoad(t *testing.T) {
	t.Parallel()
	for _, lines := range []string{"", "expect show $KEY\n"} {
		_, err := parse("a.lab", mixHeader+"workload mix\n"+lines+"end")
		if err == nil || !strings.Contains(err.Error(), "sends no load") {
			t.Errorf("%q: got %v, want an error about the load", lines, err)
		}
	}
}

func TestMixAtAPrompt(t *testing.T) {
	t.Parallel()
	s, err := parse("a.lab", mixHeader)
	if err != nil {
		t.Fatal(err)
	}
	const block = "workload mix for 1s\nid = create\nexpect show $id jq '.answer == $id'\n"
	for text, want := range map[string]bool{
		block: true, "[linux] " + block: true, "repeat 2\n" + block + "end": true, block + "end": false, "workload set": false,
	} {
		if s.Unfinished(text) != want {
			t.Errorf("%q: got unfinished = %t", text, !want)
		}
	}
	if _, err := s.ParseMore(block + "end"); err != nil {
		t.Fatal(err)
	}
	if m := s.Current().Steps[0].Action.(*Mix); m.Block.Checks[0].Check == nil {
		t.Error("the expression is missing")
	}
}

func TestFormatKeepsTheLinesOfAMix(t *testing.T) {
	t.Parallel()
	const block = "  id = create json id\n\n  show $id\n  expect show $id\nend\n"
	got := string(Format([]byte(mixHeader + "workload mix\n" + block + "api create\n")))
	if !strings.Contains(got, block+"api   ") {
		t.Errorf("want the block unchanged, and the next line aligned; got\n%s", got)
	}
}
