package suite

import (
	"context"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/maelstrom/workload"
	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/program"
	"peerlab.example/peerlab/internal/testcoord/words"
)

func init() {
	kinds["workload"] = &kind{step: true, background: true, args: 1, example: "workload broadcast rate 10 for 20s", parse: (*parser).workload, table: "programs", rows: []row{
		{"workload NAME [SETTING VALUE]… [for D]", "sends requests to nodes, and judges the answers"},
	}}
}

// Workload is "workload NAME [SETTING VALUE]… [for D]".
type Workload struct{ workload.Settings }

func (p *parser) workload(l words.Line) (any, error) {
	if p.suite.Program.Kind != program.Node {
		return nil, words.Wrong(l.Col(0), "", "a workload needs a program that is a node, without the lines ready and command: program ./broadcast")
	}
	if err := l.After(1).OneOf("a workload", workload.Names()); err != nil {
		return nil, err
	}
	s, err := workload.New(l.Words[1].Text)
	for i := 2; i < len(l.Words) && err == nil; i += 2 {
		name := l.Words[i].Text
		if i+1 == len(l.Words) {
			return nil, words.Wrong(l.Col(i+1), "", "the value of %s is missing", name)
		}
		if name == "for" {
			name = "time-limit"
		}
		if err := s.Set(name, l.Words[i+1].Text); err != nil {
			return nil, words.Wrong(l.Col(i), command.Nearest(name, command.Each(workload.All(), func(s workload.Setting) string { return s.Name })), "%s", err)
		}
	}
	return &Workload{*s}, err
}

func (w *Workload) run(ctx context.Context, f *flow) error {
	f.begun()
	result, err := f.opt.Load(ctx, w.Settings)
	if err != nil {
		return err
	}
	if result.Help != "" {
		result.Details = append(result.Details, "help: "+result.Help)
	}
	if result.Verdict != workload.Valid {
		return &crew.Failure{Msg: string(result.Verdict) + ": " + result.Summary, Details: result.Details}
	}
	f.Detail("%s", result.Summary)
	f.Details = append(f.Details, result.Details...)
	return nil
}
