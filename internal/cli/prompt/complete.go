package prompt

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/console"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// This file implements Tab completion at the prompt. It combines the grammar of the suite language
// with the prompt's own commands (builtins), and with the state of the run, such as its peers and
// active faults.

// completeWords completes head, the text before the cursor. The caller handles a head that ends in
// Go code, as after "alice eval". start is the offset in head of the text that an offer replaces.
func (p *Prompt) completeWords(ctx context.Context, head string) (offers []app.Suggestion, start int) {
	first, rest, hasSpace := strings.Cut(head, " ")
	// At the prompt, "kill alice" is short for "lab kill alice". Complete the long form.
	if withLab := p.suite.WithLab(head); hasSpace && withLab != head {
		offers, start = p.completeWords(ctx, withLab)
		return offers, start - (len(withLab) - len(head))
	}
	if first == "save" && hasSpace {
		return console.CompleteFiles(rest), len(first) + 1
	}
	c := p.completer(ctx)
	// After a builtin, offer only its own arguments, unless a peer has the same name.
	if isPeer := p.namesPeers(first); hasSpace && p.builtins[first].takesArgs && !isPeer {
		c.forms = nil
		for _, form := range p.builtins[first].forms {
			c.forms = append(c.forms, suite.Form{Line: first + " " + form})
		}
	}
	lineStart := strings.LastIndexByte(head, '\n') + 1
	lastLine := head[lineStart:]
	offers, start = c.complete(lastLine)
	if lastLine[:start] == "lab heal " {
		for _, fault := range *p.faults.Load() {
			rule, _ := network.ParseFault(fault) // only network faults have an ID
			if rule.ID != "" && strings.HasPrefix(rule.ID, lastLine[start:]) {
				offers = append(offers, app.Suggestion{Text: rule.ID, Description: fault})
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(p.builtins)) {
		if lineStart == 0 && name != "" && strings.HasPrefix(name, head) {
			offers = append(offers, app.Suggestion{Text: name, Description: p.builtins[name].summary})
		}
	}
	// The first word may also be a verb such as "kill", whose "lab" was left out.
	if len(offers) == 0 && !hasSpace && lineStart == 0 {
		offers, _ = c.complete("lab " + head)
	}
	return command.Distinct(offers), lineStart + start
}

// completer returns a completer that also uses the state of the run, such as its peers and events.
func (p *Prompt) completer(ctx context.Context) completer {
	run := p.runner.Record()
	states := map[string]string{}
	for _, l := range run.Lives {
		states[l.Peer] = cmp.Or(string(l.State), "ended")
	}
	if m, is := p.runner.(*replayRunner); is {
		run = m.run.Run // a replay knows the whole run, and its command "next" finds later events
	}
	c := newCompleter(p.suite)
	c.state = func(peer string) string { return cmp.Or(states[peer], "not started") }
	c.kinds = func() []app.Suggestion { return customKinds(run.Events) }
	// Only a running peer can complete the arguments of its commands.
	c.ask = func(peer, line string) ([]app.Suggestion, int) {
		if p.peers == nil || p.cfg.Offers == nil || states[peer] != string(record.Up) {
			return nil, 0
		}
		addr, _ := p.peers.Where(peer)
		return p.cfg.Offers(ctx, addr, line)
	}
	return c
}

// customKinds offers the kinds of the events that applications have emitted.
func customKinds(events []record.Event) (offers []app.Suggestion) {
	counts := map[string]int{}
	for _, e := range events {
		if kind := e.GetCustom().GetKind(); kind != "" {
			counts[kind]++
		}
	}
	for _, kind := range slices.Sorted(maps.Keys(counts)) {
		if phrase.Clean(kind) == kind {
			about := phrase.Counted(counts[kind], "event") + " of the application"
			offers = append(offers, app.Suggestion{Text: command.Quote(kind), Description: about})
		}
	}
	return offers
}
