package prompt

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"text/tabwriter"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// This file has the builtins: the commands of the prompt itself, such as "view" and "save". Every
// other typed line is a line of the suite language, such as "alice msg hello", which runs a command
// at the peer alice.

// commonBuiltins returns the builtins that every prompt has.
func commonBuiltins() map[string]builtin {
	return map[string]builtin{
		"view": {
			usage: "[--watch]", summary: "shows the state that rules check, and the members that each peer sees",
			takesArgs: true, argsOptional: true, forms: []string{"--watch"}, run: (*Prompt).viewOrWatch,
		},
		"events": {
			usage: "[WHO] [KIND [TEST…]]", summary: "lists recorded events; traced messages need a KIND, such as sent",
			takesArgs: true, argsOptional: true, forms: []string{"[WHO] KIND"}, run: (*Prompt).events,
		},
		"logs": {
			usage: "[WHO] [| grep TEXT]", summary: "lists log lines and standard error",
			takesArgs: true, argsOptional: true, forms: []string{"WHO"}, run: (*Prompt).logs,
		},
		"why": {summary: "explains the latest failure", run: (*Prompt).why},
		"save": {
			usage: "FILE.lab [--once] [--from TEXT]", takesArgs: true, run: (*Prompt).save,
			summary: "saves a suite, and runs it several times to find the stable answers; " +
				"--from begins at the latest line that starts with TEXT",
		},
		"help": {usage: "[WORD]", summary: "explains a keyword, such as lab or expect", takesArgs: true, run: (*Prompt).help},
		// A builtin without run closes the prompt. Help omits one without a summary.
		"quit": {summary: "stops all peers, like Ctrl-D"},
		"exit": {},
	}
}

// lookupBuiltin returns the builtin at the start of a line, and its arguments. ok reports whether
// the line calls it. A line such as "logs init" may instead be a command for a peer named "logs".
func (p *Prompt) lookupBuiltin(line string) (cmd builtin, rest string, ok bool) {
	first, rest, _ := strings.Cut(line, " ")
	rest = strings.TrimSpace(rest)
	cmd, ok = p.builtins[first]
	if second, _, _ := strings.Cut(rest, " "); cmd.argsOptional && rest != "" && !strings.HasPrefix(rest, "--") {
		// "logs = …" assigns a variable. Otherwise the line calls the builtin if no peer or group
		// has its name. If one has, the second word must name peers too, as in "logs alice", and
		// even then a builtin with yieldsToPeer loses to a valid command for that peer.
		firstIsPeer, secondIsPeer := p.namesPeers(first), p.namesPeers(second)
		switch {
		case second == "=":
			ok = false
		case !firstIsPeer:
			ok = true
		default:
			ok = secondIsPeer && (!cmd.yieldsToPeer || !p.suite.Accepts(line))
		}
	} else if cmd.yieldsToPeer && !cmd.argsOptional {
		// If a peer is named "dump", the directory needs a slash, so that a mistyped command writes nothing.
		isForPeer := p.namesPeers(first) && (!strings.Contains(second, "/") || p.suite.Accepts(line))
		ok = second != "=" && !isForPeer
	}
	return cmd, rest, ok && (rest == "" || cmd.takesArgs)
}

// namesPeers reports whether a word selects peers, as "alice" and "all" do.
func (p *Prompt) namesPeers(word string) bool {
	_, err := p.suite.Select(word)
	return err == nil
}

// hint returns advice to print after a line that has passed, or "". The only advice is that a peer
// must run "init" again after "lab restart" or "lab move".
func (p *Prompt) hint(line string) string {
	typed := strings.Fields(command.CutComment(line))
	restarts := len(typed) >= 3 && typed[0] == "lab" && (typed[1] == "restart" || typed[1] == "move")
	if !restarts || !p.suite.NeedsInit() {
		return ""
	}
	// The peers follow the verb, up to an optional "as new" or "to …".
	who := strings.TrimSuffix(strings.Join(typed[2:], " "), " as new")
	who, _, _ = strings.Cut(who, " to ")
	who = strings.ReplaceAll(who, " ", ",")
	if !p.namesPeers(who) {
		who = "WHO" // the line names no fixed peers; it may say "any"
	}
	return fmt.Sprintf("hint: after a restart, run %q to rejoin", who+" init")
}

// view implements the builtin "view". It returns the values that rules (checks over the state of
// all peers) have last read, a table of how each peer sees the others, and the active faults.
func (p *Prompt) view(context.Context, string) (string, error) {
	run := p.runner.Record()
	now := run.Duration
	h := run.Until(now)
	var out strings.Builder
	for _, subject := range run.Subjects() {
		if !record.NamesMembers(subject) { // the table below shows the members
			lines := phrase.Each(run.States(subject, now).Lines(run.Peers, nil), phrase.Clean)
			_, _ = fmt.Fprintf(&out, "%s, as last read by a rule:\n  %s\n", phrase.Clean(subject), strings.Join(lines, "\n  "))
		}
	}
	// Each row is a viewer, and each column a member. Without membership, there are no such
	// columns.
	var columns []string
	t := tabwriter.NewWriter(&out, 0, 0, 2, ' ', 0)
	if p.suite.Program.Gossips() {
		columns = run.Peers
		_, _ = fmt.Fprintln(t, "\t"+strings.Join(columns, "\t"))
	}
	for _, viewer := range run.Peers {
		life, running := h.LifeAt(viewer, now)
		cells := make([]string, max(len(columns), 1))
		switch {
		case !running:
			cells[0] = "(" + cmp.Or(life.End, "not started") + ")"
		case columns == nil:
			cells[0] = string(life.State)
		default:
			members := h.MembersAt(viewer, now)
			cells = phrase.Each(columns, func(name string) string { return cmp.Or(string(members[name].State), "?") })
			cells[slices.Index(columns, viewer)] = string(life.State)
		}
		_, _ = fmt.Fprintln(t, viewer+"\t"+strings.Join(cells, "\t"))
	}
	_ = t.Flush() // writing to a Builder cannot fail
	for _, fault := range h.Episodes().Rules() {
		_, _ = fmt.Fprintln(&out, "fault: "+fault)
	}
	return regexp.MustCompile(` +\n`).ReplaceAllString(out.String(), "\n"), nil
}

// why implements the builtin "why", which explains the latest failure.
func (p *Prompt) why(context.Context, string) (string, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.failure == nil {
		return "nothing has failed", nil
	}
	return strings.Join(append([]string{p.failure.Text}, p.failure.Explained()...), "\n  "), nil
}
