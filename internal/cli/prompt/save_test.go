package prompt

import (
	"context"
	"strings"
	"testing"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// codePrompt returns a prompt whose peer has the command eval.
func codePrompt(t *testing.T) *Prompt {
	t.Helper()
	table, err := command.New(app.Spec{
		Name: "eval", Summary: "run code", Example: "eval 1", Params: []app.Param{{Name: "code", Kind: app.Code}},
		Run: func(context.Context, *app.Env, app.Args) (any, error) { return nil, nil },
	})
	if err != nil {
		t.Fatal(err)
	}
	s, err := suite.Parse("x.lab", []byte("peers alice\nalice eval 1"), suite.Options{
		Table: table, Runner: "plain", Runners: []suite.Runner{{Name: "plain"}},
	})
	if err != nil {
		t.Fatal(err)
	}
	return &Prompt{suite: s}
}

func TestTrialsWeakenLines(t *testing.T) {
	t.Parallel()
	p := codePrompt(t)
	asked := savedLine{text: "alice eval n + 1", who: "alice", command: "eval n + 1", answers: []peerAnswer{{"alice", `= "2"`}}}
	for _, c := range []struct {
		name   string
		line   savedLine
		failed []int // the line that fails in each trial
		want   string
	}{
		{"stable", asked, nil, `alice eval n + 1 expect alice output = "2"`},
		{"late", asked, []int{3}, `retry alice within 10s eval (n + 1) until output = "2"`},
		{"unstable", asked, []int{3, 2}, "alice eval n + 1"},
		{"retries count up to the answer", asked, []int{3, 4, 3}, "alice eval n + 1"},
		{"fails only sometimes", savedLine{text: "! alice eval f()", kind: failedLine}, []int{2}, "? alice eval f()"},
		{"times out only sometimes", savedLine{text: "! alice for 1s eval f()", kind: failedLine}, []int{2}, ""},
		{"mistake", savedLine{text: "alice eval x := 1; typo", kind: cutCodeLine}, []int{2}, "alice eval x := 1"},
		{"before a reload", savedLine{text: "alice eval old()", oldBuild: true}, []int{2}, ""},
		{"after a reload", savedLine{text: "alice eval f()"}, []int{2}, "alice eval f()"},
	} {
		d := &suiteDraft{prompt: p, header: "strict", lines: []savedLine{c.line}}
		for _, number := range c.failed {
			_, origins := d.render(repeatTrial)
			run := &record.Run{Steps: []record.Step{{Line: number, Status: record.Failed}}}
			d.adjust(trialResult{run: run, origins: origins}, repeatTrial)
		}
		text, _ := d.render(finalTrial)
		if got := strings.Join(strings.Fields(string(text))[1:], " "); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestCodeMayTimeOut(t *testing.T) {
	t.Parallel()
	if line := "! alice for 1s eval x := 'a'; f(x)"; !codePrompt(t).suite.Syntax().HasCode(line) {
		t.Errorf("got no code in %q", line)
	}
}

// answersOf returns what the prompt sees of a command with these outputs. It fails where one is "error".
func answersOf(outputs map[string]string) (seen lineResult) {
	for peer, text := range outputs {
		o := record.Operation{Peer: peer, Start: 1, End: 2}
		if text == "error" {
			o.Err = text
		} else if text != "" {
			o.Result = &text
			seen.step.Outputs = append(seen.step.Outputs, record.Output{Peer: peer, Lines: []string{text}})
		}
		seen.operations = append(seen.operations, o)
	}
	return seen
}

func TestEachAnswerIsCheckedOrListed(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		line    string
		outputs map[string]string
		want    string
	}{
		{"all put", map[string]string{"a": "", "b": ""}, "all put"},
		{"all get", map[string]string{"a": "x", "b": ""}, `all get; expect b output = ""; expect a output = "x"`},
		{"all get", map[string]string{"a": "x", "b": "error"}, `a get; expect a output = "x"; ! b get`},
		{"$leader get", map[string]string{"a": "x"}, `$leader get; expect $leader output = "x"`},
		{"anya get", map[string]string{"anya": "x"}, `anya get; expect anya output = "x"`},
		{"any get", map[string]string{"a": "x"}, "any get; not checked"},
	} {
		var got []string
		step := &suite.Step{Text: c.line, Action: &suite.Command{}}
		for _, l := range new(Prompt).linesFor(savedLine{text: c.line}, step, c.outputs["b"] != "error", answersOf(c.outputs)) {
			got = append(got, l.withExpectations()...)
			if note, _, found := strings.Cut(l.note, ":"); found {
				got = append(got, note)
			}
		}
		if got := strings.Join(got, "; "); got != c.want {
			t.Errorf("%s with %v: got %q, want %q", c.line, c.outputs, got, c.want)
		}
	}
}

func TestAnswersThatAreNotSaved(t *testing.T) {
	t.Setenv("SAVE_TEST_TOKEN", "open-sesame")
	p := &Prompt{history: []savedLine{{text: "alice put /a/b 10ms"}}}
	for output, saved := range map[string]bool{
		"red": true, "1.5": true, "/a/b 10ms": true,
		"localhost:7946": false, "10.0.0.1": false, "in /var/data": false, "took 1.2ms": false, "12:00:01": false,
		"Bearer open-sesame": false, "addr=x token=y": false, strings.Repeat("x", maxAnswerBytes+1): false,
	} {
		var line savedLine
		seen := answersOf(map[string]string{"alice": output})
		seen.hasCode = true
		p.recordAnswers(&line, seen)
		if (len(line.answers) > 0) != saved || (line.note == "") != saved {
			t.Errorf("%q: got %v with the note %q, want saved = %v", output, line.answers, line.note, saved)
		}
	}
}

func TestUnreadComparisons(t *testing.T) {
	t.Parallel()
	table := codePrompt(t).suite.Vocabulary().Commands
	for lines, want := range map[string]string{
		`alice eval n.Role() == "leader"`:                             `write: expect alice answer eval (n.Role() == "leader") = true`,
		"alice eval x := 1; x < 2":                                    "add the line: expect alice output = true",
		"alice eval x > 1\nalice eval 2\nexpect alice output = 2":     "x.lab:2: ",
		"alice eval x > 1\nexpect alice output = true":                "",
		"ok = alice eval x > 1":                                       "",
		"alice eval ok := x > 1\nalice eval <-c\nalice eval f(x > 1)": "",
		"alice eval if x > 1 { f() }\nalice eval \"a == b\"":          "",
	} {
		s, err := suite.Parse("x.lab", []byte("peers alice\n"+lines), suite.Options{
			Table: table, Runner: "plain", Runners: []suite.Runner{{Name: "plain"}},
		})
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(s.UnreadComparisons(), "\n"); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%q: got %q, want %q", lines, got, want)
		}
	}
}
