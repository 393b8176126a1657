package prompt

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/program"
)

// This file implements the prompt's command "reload": it rebuilds the program from the user's
// edited source, and restarts the peers one by one, while the lab keeps running.

// Program is this peerlab binary, whose source the user may edit and reload while a lab runs.
type Program interface {
	// Build builds the source. If that succeeds, each peer gets the result at its next start.
	Build(ctx context.Context) error
	// Commands returns the console commands of a peer that starts now. It returns the same pointer
	// as long as the build is the same.
	Commands(ctx context.Context) *command.Table
}

// reloadBuiltin returns the builtin "reload". Help lists it only if the prompt has a program.
func reloadBuiltin(listed bool) builtin {
	w := builtin{
		usage: "[WHO]", takesArgs: true, argsOptional: true, yieldsToPeer: true,
		forms: []string{"WHO"}, run: (*Prompt).reload,
	}
	if listed {
		w.summary = "rebuilds, then does a rolling restart of the peers; files are kept"
	}
	return w
}

func (p *Prompt) reload(ctx context.Context, who string) (string, error) {
	if p.cfg.Program == nil || p.job.Rebuild == nil {
		return "", errors.New(`"reload" works only in "lab" with --runner process or netns; quit, build and start again`)
	}
	names, err := p.peersToReload(who)
	if err != nil {
		return "", err
	}
	err = p.job.Rebuild(ctx)
	if err == nil && p.suite.Program.Kind == program.Own {
		err = p.cfg.Program.Build(ctx)
	}
	if err != nil {
		return err.Error(), errors.New("the build failed; the peers keep running")
	}
	// For "save", close the history of the old build: add what the peers have observed since the
	// last line, and mark all lines, since they may not work with the new build.
	p.addToHistory(p.tracker.expectationsSinceMark(p.runner.Record(), noNextLine)...)
	for i := range p.history {
		p.history[i].oldBuild = true
	}
	defer func() { p.tracker.mark(p.runner.Record()) }()
	for _, name := range names {
		if passed, err := p.restart(ctx, name); !passed {
			return "", cmp.Or(err, fmt.Errorf("the reload stopped at %s; fix the cause, and reload again", name))
		}
	}
	p.history = append(p.history, savedLine{typed: "reload"}) // for "save --from"
	output := "reloaded " + phrase.List(names) + "\nhint: to begin a test here, end with: save my.lab --from reload"
	if hasChecks(p.suite.Vocabulary().Commands) {
		output += "\nnote: rules and models are not reloaded; restart the lab if you changed them"
	}
	return output, nil
}

// hasChecks reports whether an application has a rule or a model. These run in this process.
func hasChecks(t *command.Table) bool {
	n := len(t.Rules)
	for _, models := range t.Models {
		n += len(models)
	}
	return n > 0
}

// peersToReload resolves the argument of "reload". As in a suite, "all" includes peers that have
// crashed, but not those that a line has stopped or killed.
func (p *Prompt) peersToReload(who string) ([]string, error) {
	who = strings.Join(strings.Fields(strings.ReplaceAll(command.CutComment(who), ",", " ")), ",")
	if who != "" && who != "all" {
		return p.suite.Select(who)
	}
	names := p.peers.Select(p.peers.Names(), func(s record.PeerStatus) bool { return s.Wanted })
	if len(names) == 0 {
		return nil, fmt.Errorf("all peers are down; name those to start, as in: reload %s", p.suite.Peers[0])
	}
	return names, nil
}

// restart restarts a peer, and repeats the "init" command with which it joined. It adds both lines
// to the history for "save", because later lines may rely on the fresh state.
func (p *Prompt) restart(ctx context.Context, name string) (passed bool, err error) {
	lines := []string{"lab restart " + name}
	if p.suite.NeedsInit() {
		lines = append(lines, name+" "+cmp.Or(p.peers.LatestInit(name), "init"))
	}
	for _, line := range lines {
		if passed, err := p.run(ctx, line); !passed {
			return false, err
		}
		p.addToHistory(line)
	}
	return true, nil
}

// refreshCommands tells the parser which commands the running peers have. After a reload, peers may
// run different builds, so it remembers the command table with which each process started.
func (p *Prompt) refreshCommands(ctx context.Context) {
	if p.cfg.Program == nil || p.job.Rebuild == nil || p.suite.Program.Kind != program.Own {
		return
	}
	lives := p.runner.Record().Lives // one for each process that was ever started
	if len(lives) == len(p.commands) {
		return
	}
	latest := p.cfg.Program.Commands(ctx)
	p.commands = append(p.commands, slices.Repeat([]*command.Table{latest}, len(lives)-len(p.commands))...)
	inUse := []*command.Table{latest}
	for i, table := range slices.Backward(p.commands) {
		if !lives[i].Ended() && !slices.Contains(inUse, table) {
			inUse = append(inUse, table)
		}
	}
	p.suite.SetCommands(inUse)
}
