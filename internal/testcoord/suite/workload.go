package suite

import (
	"slices"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/testcoord/program"
	"peerlab.example/peerlab/internal/testcoord/words"
	"peerlab.example/peerlab/internal/workload"
)

func init() {
	kinds["workload"] = &kind{
		step: true, background: true, traits: sendsLoad | lingers, args: 1, needs: CanLoad, parse: (*parser).workload,
		example: `workload register read "kv get" write "kv set" for 20s`, table: "programs", rows: []row{
			{"workload NAME [SETTING VALUE]… [for D]", "sends requests to nodes, and judges the answers"},
			{`workload register read "COMMAND" write "COMMAND" [cas "COMMAND"] [at WHO] [for D]`, "checks that keys are linearizable"},
			{`workload set add "COMMAND" read "COMMAND" [at WHO] [for D]`, "checks that no value is lost"},
		},
	}
}

// Workload is "workload NAME [SETTING VALUE]… [for D]".
type Workload struct {
	workload.Settings
	// Skipped is set if a condition skips the step in this run.
	Skipped bool
}

func (p *parser) workload(l words.Line) (any, error) {
	name := l.Words[1].Text
	if name == workload.Register || name == workload.Set {
		return p.commandWorkload(l)
	}
	names := []string{workload.Register, workload.Set}
	if p.suite.Program.Kind == program.Node {
		names = append(workload.Names(), names...)
	} else if slices.Contains(workload.Names(), name) {
		return nil, words.Wrong(l.Col(1), "", "the workload %s needs a program that is a node, "+
			"without the lines ready and command; other programs can use the workloads register and set", name)
	}
	if err := l.After(1).OneOf("a workload", names); err != nil {
		return nil, err
	}
	s, err := workload.New(name)
	for i := 2; i < len(l.Words) && err == nil; i += 2 {
		err = readSetting(s, l.After(i))
	}
	if err != nil {
		return nil, err
	}
	w := &Workload{*s, p.skipped()}
	if w.Skipped {
		return w, nil
	}
	p.atEnd(l, func() error { return s.Check(len(p.Names.Peers)) })
	return w, p.checkBeside(workload.Job{Settings: *s})
}

// readSetting parses "SETTING VALUE" or "for D" at the start of l. others are further words that the
// line may have there.
func readSetting(s *workload.Settings, l words.Line, others ...string) error {
	name := l.First()
	if len(l.Words) == 1 {
		return words.Wrong(l.Col(1), "", "the value of %s is missing", name)
	}
	if name == "for" {
		name = "time-limit"
	}
	err := s.Set(name, l.Words[1].Text)
	switch {
	case err == nil:
		return nil
	case slices.Contains(s.Words(), name):
		return words.Wrong(l.Col(1), "", "%s", err)
	}
	return words.Wrong(l.Col(0), command.Nearest(name, append(s.Words(), others...)), "%s", err)
}
