package expect

import (
	"slices"
	"strings"
	"testing"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/record"
)

func TestAgreementOnContentThatIsNotShown(t *testing.T) {
	t.Parallel()
	hides := command.Unshown{Fields: true, Struct: true}
	hidesKey := command.Unshown{Exact: `{"{}":1}`, Fields: true, Struct: true}
	for reply, want := range map[record.Reply]Comparability{
		{Result: `{"seen":{"(not shown)":"map[int]bool"}}`}: Unfit,
		{Result: `{}`, Unshown: hides}:                      Hidden,
		{Result: `{"clock":{},"text":""}`, Unshown: hides}:  Hidden,
		{Result: `{"":1}`, Unshown: hidesKey}:               Hidden,
		{Result: `{"set":{}}`}:                              Compared,
	} {
		if got := (Path{}).sample(reply, nil); got.Fit != want {
			t.Errorf("%+v: got %+v, want the fit %v", reply, got, want)
		}
	}
	var fits ComparabilityLog
	fits.Add("alice", Hidden, "got {}")
	v := record.Verdict{Result: record.CheckPassed}
	if fits.Amend(&v); v.Result != record.CheckPassed || len(v.Warnings) != 1 {
		t.Errorf("got %+v, want a pass with a warning", v)
	}
	path, _ := readPath(".term")
	if got := path.sample(record.Reply{Result: `{"for":"a"}`, Unshown: hides}, nil); !strings.Contains(got.Seen, "export the field") {
		t.Errorf("got %q, want advice about the unexported field", got.Seen)
	}
}

func TestPeersOfDifferentReleasesAgree(t *testing.T) {
	t.Parallel()
	sample := func(result, exact string) Sample {
		return Path{}.sample(record.Reply{Result: result, Unshown: command.Unshown{Exact: exact}}, nil)
	}
	today := sample(`["ff01","leader"]`, `["bytes(hex:ff01)","leader(3)"]`)
	for result, want := range map[string]bool{
		`["ff01","leader"]`:               true,
		`["bytes(hex:ff01)","leader(3)"]`: true,
		`["bytes(hex:ff02)","leader(3)"]`: false,
		`["ff01","follower"]`:             false,
	} {
		if got := today.Agrees(sample(result, "")); got != want {
			t.Errorf("%s: got %t, want %t", result, got, want)
		}
	}
}

func TestRulesGetBytesWithoutEscapes(t *testing.T) {
	t.Parallel()
	reply := record.Reply{Result: `["bytes(1234)","bytes(blue\n)","bytes(hex:ff)","bytes(hex:0122)","bytes(",")"]`}
	want := `["1234","blue\n","ff","\u0001\"","bytes(",")"]`
	for _, got := range []string{wholeAnswer(reply), AppRule("r", app.Rule{}).Evaluate(nil, reply).State} {
		if got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestStructWithoutShownFields(t *testing.T) {
	t.Parallel()
	reply := record.Reply{Result: `{"role":"leader","log":{}}`}
	reply.Unshown.Struct = true
	for name, tt := range map[string]struct {
		probe Probe
		fails bool
	}{
		"agree":   {answerProbe("status", nil, Path{}), true},
		"satisfy": {AppRule("r", app.Rule{Command: "status"}), false},
	} {
		var fits ComparabilityLog
		v := record.Verdict{Result: record.CheckPassed}
		fits.Add("alice", tt.probe.Evaluate(nil, reply).Fit, "")
		fits.Amend(&v)
		if got := slices.ContainsFunc(v.Warnings, record.Warning.IsStrict); got != tt.fails {
			t.Errorf("%s: got the warnings %+v, want a strict one: %t", name, v.Warnings, tt.fails)
		}
	}
	if ProvesAgreement(&record.Peer{Ran: true, Result: reply.Result, Unshown: reply.Unshown}) {
		t.Error("the answer proves agreement")
	}
}
