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

// commonWords are the words that every prompt has.
func commonWords() map[string]word {
	return map[string]word{
		"view": {
			usage: "[--watch]", about: "shows the state that rules check, and the members that each peer sees",
			args: true, optional: true, forms: []string{"--watch"}, run: (*Prompt).viewOrWatch,
		},
		"events": {
			usage: "[WHO] [KIND [TEST…]]", about: "lists recorded events; traced messages need a KIND, such as sent",
			args: true, optional: true, forms: []string{"[WHO] KIND"}, run: (*Prompt).events,
		},
		"logs": {
			usage: "[WHO] [| grep TEXT]", about: "lists log lines and standard error",
			args: true, optional: true, forms: []string{"WHO"}, run: (*Prompt).logs,
		},
		"why": {about: "explains the latest failure", run: (*Prompt).why},
		"save": {
			usage: "FILE.lab [--once] [--from TEXT]", args: true, run: (*Prompt).save,
			about: "saves a suite, and runs it several times to find the stable answers; " +
				"--from begins at the latest line that starts with TEXT",
		},
		"help": {usage: "[WORD]", about: "explains a keyword, such as lab or expect", args: true, run: (*Prompt).help},
		"quit": {about: "stops all peers, like Ctrl-D"}, "exit": {},
	}
}

// word returns the prompt's own word at the start of a line, and the text after it.
func (p *Prompt) word(line string) (own word, rest string, is bool) {
	first, rest, _ := strings.Cut(line, " ")
	rest = strings.TrimSpace(rest)
	own, is = p.words[first]
	if second, _, _ := strings.Cut(rest, " "); own.optional && rest != "" && !strings.HasPrefix(rest, "--") {
		_, noName := p.suite.Select(first)
		_, noPeers := p.suite.Select(second)
		is = second != "=" && (noName != nil || noPeers == nil && (!own.yields || !p.suite.Accepts(line)))
	}
	return own, rest, is && (rest == "" || own.args)
}

// hint returns advice after a line that has passed, or "".
func (p *Prompt) hint(line string) string {
	typed := strings.Fields(command.CutComment(line))
	if len(typed) < 3 || typed[0] != "lab" || typed[1] != "restart" && typed[1] != "move" || !p.suite.NeedsInit() {
		return ""
	}
	who, _, _ := strings.Cut(strings.TrimSuffix(strings.Join(typed[2:], " "), " as new"), " to ")
	who = strings.ReplaceAll(who, " ", ",")
	if _, err := p.suite.Select(who); err != nil {
		who = "WHO" // the line has chosen them, as with "any"
	}
	return fmt.Sprintf("hint: after a restart, run %q to rejoin", who+" init")
}

// view returns a table with a row for each peer, and the active faults.
func (p *Prompt) view(context.Context, string) (string, error) {
	run := p.place.Record()
	now := run.Duration
	h := run.Until(now)
	var out strings.Builder
	for _, subject := range run.Subjects() {
		if !record.NamesMembers(subject) { // the table has them
			lines := phrase.Each(run.States(subject, now).Lines(run.Peers, nil), phrase.Clean)
			_, _ = fmt.Fprintf(&out, "%s, as last read by a rule:\n  %s\n", phrase.Clean(subject), strings.Join(lines, "\n  "))
		}
	}
	var about []string // the peers about which each has a belief
	t := tabwriter.NewWriter(&out, 0, 0, 2, ' ', 0)
	if p.suite.Program.Gossips() {
		about = run.Peers
		_, _ = fmt.Fprintln(t, "\t"+strings.Join(about, "\t"))
	}
	for _, viewer := range run.Peers {
		life, running := h.LifeAt(viewer, now)
		cells := make([]string, max(len(about), 1))
		switch {
		case !running:
			cells[0] = "(" + cmp.Or(life.End, "not started") + ")"
		case about == nil:
			cells[0] = string(life.State)
		default:
			members := h.MembersAt(viewer, now)
			cells = phrase.Each(about, func(name string) string { return cmp.Or(string(members[name].State), "?") })
			cells[slices.Index(about, viewer)] = string(life.State)
		}
		_, _ = fmt.Fprintln(t, viewer+"\t"+strings.Join(cells, "\t"))
	}
	_ = t.Flush() // a Builder takes everything
	for _, rule := range h.Episodes().Rules() {
		_, _ = fmt.Fprintln(&out, "fault: "+rule)
	}
	return regexp.MustCompile(` +\n`).ReplaceAllString(out.String(), "\n"), nil
}

func (p *Prompt) why(context.Context, string) (string, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.failure == nil {
		return "nothing has failed", nil
	}
	return strings.Join(append([]string{p.failure.Text}, p.failure.Explained()...), "\n  "), nil
}
