package prompt

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// save writes the suite with the lines that passed, and runs it.
func (p *Prompt) save(_ context.Context, typed string) (string, error) {
	file, err := fileName(typed)
	if err != nil {
		return "", err
	}
	hasFile := filepath.Ext(p.suite.File) != "" // a lab without a file has a name, too
	own := hasFile && file == p.suite.File
	if _, err := os.Lstat(file); err == nil && !own && !slices.Contains(p.saved, file) {
		return "", fmt.Errorf("%s already exists; choose another name", file)
	}
	lines := slices.Concat(p.withoutLooks(p.kept), p.seen.notice(p.place.Record(), ""))
	text := strings.TrimRight(string(p.suite.Sources[0]), "\n") + "\n" + strings.Join(lines, "\n") + "\n"
	if !hasFile && !p.suite.Strict { // a user's file keeps its header
		text = "strict\n" + text
	}
	if err := p.cfg.WriteFile(file, suite.Format([]byte(text))); err != nil {
		return "", err
	}
	p.saved = append(p.saved, file)
	cmd, err := p.job.Itself("coordinator", "run", "--runner", p.job.Suites.Runner, phrase.Operand(file))
	if err != nil {
		return "", err
	}
	out, err := cmd.CombinedOutput() // Ctrl-C also reaches this process
	result := strings.TrimSpace(string(out))
	if err != nil {
		return result, fmt.Errorf("%s is saved, but does not pass", file)
	}
	return file + " is saved, and passes:\n" + result[strings.LastIndexByte(result, '\n')+1:], nil
}

// withoutLooks leaves out the lines that only ask a peer for help or for its status, unless a later line may
// check the answer.
func (p *Prompt) withoutLooks(lines []string) (kept []string) {
	for i, line := range lines {
		who, typed, _ := strings.Cut(line, " ")
		call, _ := p.suite.Vocabulary().Commands.Parse(typed)
		looks := call != nil && (call.Spec.Name == "help" || call.Spec.Name == "status")
		if _, err := p.suite.Select(who); err != nil || !looks || checksAnswer(lines[i+1:], who) {
			kept = append(kept, line)
		}
	}
	return kept
}

// checksAnswer reports whether a line reads an output before some peers run their next command.
func checksAnswer(lines []string, who string) bool {
	for _, line := range lines {
		switch typed := strings.Fields(line); {
		case slices.Contains(typed, "output") || slices.Contains(typed, "json"):
			return true
		case strings.HasPrefix(line, who+" "):
			return false
		}
	}
	return false
}

// fileName returns the file that the text after "save" names. Its quotes are optional.
func fileName(typed string) (string, error) {
	words, err := command.Split(typed)
	switch {
	case err != nil:
		return "", fmt.Errorf("invalid file name: %w", err)
	case len(words) == 1:
		typed = words[0].Text
	case slices.ContainsFunc(words, func(w command.Word) bool { return w.Quoted }):
		return "", errors.New(`save takes one file; for example: save "my test.lab"`)
	}
	if typed == "" {
		return "", errors.New("missing file name; for example: save split.lab")
	}
	return typed, nil
}
