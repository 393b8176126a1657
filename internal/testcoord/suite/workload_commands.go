package suite

import (
	"fmt"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testcoord/maelstrom"
	"peerlab.example/peerlab/internal/testcoord/words"
	"peerlab.example/peerlab/internal/testcoord/workload"
)

// CommandWorkload is the step "workload register …" or "workload set …". It sends concurrent
// requests to the peers by running the commands that the line gives, and checks their results. An
// example is: workload register read "kv get" write "kv set" for 20s.
type CommandWorkload struct {
	// Jobs has one job for each way in which the commands may take their key and value, such as "kv
	// set k$KEY $VALUE" or "kv set $VALUE", the most likely first. There are several only if the
	// parser cannot tell which is right, so that the run must try them. If the line has run-time
	// variables, Jobs is empty until the step runs.
	Jobs words.Value[[]workload.Job]
	At   words.Value[words.Peers]
	// Skipped is set if a condition skips the step in this run.
	Skipped bool
}

// requestsOf has the types of requests of each workload. All but the first two are optional.
var requestsOf = map[string][]string{workload.Register: {"read", "write", "cas"}, workload.Set: {"add", "read"}}

func (p *parser) commandWorkload(l words.Line) (any, error) {
	w := &CommandWorkload{At: words.Known(words.Peers{All: true}), Skipped: p.skipped()}
	l, who := p.cutAt(l)
	if err := p.readAt(who, &w.At); err != nil {
		return nil, err
	}
	if len(who.Words) == 0 && p.Names.HasClients {
		p.selectClients(l, &w.At)
	}
	p.selected = &w.At // for checkSelected
	var err error
	if w.Jobs, err = words.Check(l, p.jobs); err == nil {
		err = p.checkDuplicateSettings(l)
	}
	if err != nil || len(w.Jobs.V) == 0 || w.Skipped {
		return w, err
	}
	job := w.Jobs.V[0]
	p.checkWorkloadPeers(l, who, &w.At, job.Settings)
	return w, p.checkConcurrentWorkloads(job)
}

// readAt parses "at WHO" into at. It does nothing if who has no words.
func (p *parser) readAt(who words.Line, at *words.Value[words.Peers]) error {
	if len(who.Words) == 0 {
		return nil
	}
	if err := p.parseStepPeers(who.After(1)); err != nil {
		return err
	}
	// parseStepPeers has stored its result in the step.
	*at, p.step.Peers = *p.step.Peers, nil // the peers need not run when the step begins
	return nil
}

// checkWorkloadPeers reports an error after the last line if the peers of a workload do not fit its settings.
func (p *parser) checkWorkloadPeers(l, who words.Line, at *words.Value[words.Peers], s workload.Settings) {
	p.atEnd(l, func() error {
		if len(p.Names.Peers) == 0 {
			return words.ErrorAt(l.Col(0), "", "a workload needs peers; before the first step, write: peers alice bob")
		}
		peers := at.V.Of(p.servers())
		if len(peers) == 0 {
			return words.ErrorAt(who.Col(1), "", "the selection excludes all peers")
		}
		return s.Check(len(peers))
	})
}

// checkConcurrentWorkloads returns an error if a job collides with a workload that may still run.
func (p *parser) checkConcurrentWorkloads(job workload.Job) error {
	for _, s := range p.concurrentSteps() {
		var other workload.Job
		if w, ok := s.Action.(*CommandWorkload); ok && len(w.Jobs.V) > 0 && !w.Skipped {
			other = w.Jobs.V[0]
		} else if w, ok := s.Action.(*Workload); ok && !w.Skipped {
			other.Settings = w.Settings.V
		}
		other.Line = s.Line
		if err := Collision(job, other); err != nil {
			return err
		}
	}
	return nil
}

// cutAt removes "at WHO" from the line of a workload. WHO ends before the next setting.
func (p *parser) cutAt(l words.Line) (rest, at words.Line) {
	for i := 2; i < len(l.Words); i += 2 {
		if !l.Is(i, "at") {
			continue
		}
		end := i + 1
		if end < len(l.Words) && !words.IsReserved(l.Words[end].Text) {
			end++ // WHO is never empty, so this is a name
		}
		for end < len(l.Words) && !p.beginsSetting(l, end) {
			end++
		}
		at = l.Part(i, end)
		l.Words = slices.Concat(l.Words[:i], l.Words[end:])
		break
	}
	return l, at
}

// beginsSetting reports whether word i of a workload's line begins a setting, or the command of a
// request. If a peer or a group has the same name, it does so only before a valid value.
func (p *parser) beginsSetting(l words.Line, i int) bool {
	s, _ := workload.New(l.Words[1].Text) // the caller has checked the name
	word, requests := l.Words[i].Text, requestsOf[s.Name]
	keywords := slices.Concat(s.Words(), requests, []string{"for"})
	switch {
	case !slices.ContainsFunc(keywords, func(keyword string) bool { return l.Is(i, keyword) }):
		return false
	case !p.declares(word):
		return true
	case slices.Contains(requests, word):
		return i+1 < len(l.Words)
	}
	return readSetting(s, l, i) == nil
}

// jobs parses the line of a workload without "at WHO". If it has variables, it only looks for
// mistakes.
func (p *parser) jobs(l words.Line) ([]workload.Job, error) {
	s, err := workload.New(l.Words[1].Text)
	requests, given := requestsOf[s.Name], map[string]command.Word{}
	for i := 2; i < len(l.Words) && err == nil; i += 2 {
		name, joined := l.Words[i].Text, l.Part(i-1, i+1).Text()
		switch _, twice := given[name]; {
		case twice:
			err = words.ErrorAt(l.Col(i), "", "the workload already has a command for %s", name)
		case l.Is(i, "at"):
			err = words.ErrorAt(l.Col(i), "", `duplicate "at"; list all peers in one, as in: at alice,bob`)
		case i > 2 && p.Table.Lookup(joined) != nil: // as in: read kv get
			err = words.ErrorAt(l.Col(i-1), "", "a command with spaces must be quoted; write %s", command.Quote(joined))
		case slices.Contains(requests, name) && i+1 < len(l.Words):
			given[name] = l.Words[i+1]
			commandName, _, _ := strings.Cut(given[name].Text, " ")
			p.checkVariablesSet(l.After(i+1), commandName) // a line with variables gets no other check of its commands
		default:
			err = readSetting(s, l, i, append([]string{"at"}, requests...)...)
		}
	}
	if err != nil || l.HasVariables() {
		return nil, err
	}
	for _, name := range requests[:2] {
		switch _, ok := given[name]; {
		case ok:
		case p.Names.HasClients:
			given[name] = command.Word{Text: maelstrom.CallCommand + " " + name, Col: l.Col(1)}
		default:
			return nil, words.ErrorAt(l.Col(len(l.Words)), "", `the workload %s needs a command; add %s "COMMAND"`, s.Name, name)
		}
	}
	shapes, err := p.argumentShapes(s.Name, given)
	return phrase.Each(shapes, func(c workload.Commands) workload.Job { return workload.Job{Settings: *s, Commands: c} }), err
}

// concurrentSteps returns the earlier steps that may still run when the current step begins.
func (p *parser) concurrentSteps() (running []*Step) {
	// inParallel is set inside an enclosing "parallel" block, where all steps may overlap this one.
	var visit func(steps []*Step, inParallel bool)
	visit = func(steps []*Step, inParallel bool) {
		for _, s := range steps {
			_, waits := s.Action.(*Wait)
			switch {
			case waits && !inParallel:
				running = nil
			case s.Background || inParallel && len(s.Body) == 0:
				running = append(running, s)
			case slices.Contains(p.blocks, s): // a block that encloses the current step
				visit(s.Body, s.Is(Concurrent))
			case inParallel || !s.Is(Concurrent): // a parallel block waits for its steps
				visit(s.Body, inParallel)
			}
		}
	}
	visit(p.suite.Steps, false)
	return running
}

// Collision returns an error if two workloads use the same key, or the same counter.
func Collision(job, other workload.Job) error {
	if job.IsCounter() && other.IsCounter() {
		return fmt.Errorf(`the nodes have only one counter, and the workload in line %d also uses it; put "wait" between them`, other.Line)
	}
	// lines returns sample command lines of a job. Two jobs with a line in common use the same key.
	lines := func(j workload.Job) (all []string) {
		for key := range min(j.KeyCount(), 100) { // the first keys are enough
			for _, what := range requestsOf[j.Name] {
				const old, value = 1, 1
				all = append(all, j.Commands.Line(what, key+1, old, value))
			}
		}
		return all
	}
	taken := lines(other)
	for _, one := range lines(job) {
		if one != "" && slices.Contains(taken, one) {
			return fmt.Errorf("two workloads cannot use one key at the same time, and the one in line %d also runs %q; "+
				`put "wait" between them, or name other keys in the commands`, other.Line, one)
		}
	}
	return nil
}
