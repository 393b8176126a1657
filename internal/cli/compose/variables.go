package compose

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// This file finds the values of Compose's variables, which are what a run masks.

// variableNames returns the variables that a setting uses.
func variableNames(setting any) []string {
	uses := regexp.MustCompile(`\$\{?([A-Za-z_]\w*)`).FindAllStringSubmatch(strings.ReplaceAll(fmt.Sprint(setting), "$$", ""), -1)
	return phrase.Each(uses, func(use []string) string { return use[1] })
}

// loadVariables has Compose fill in one more file, which lists the variables. Its own listing is
// ambiguous for values with several lines. If this fails, whole settings are masked instead.
func (p *project) loadVariables(ctx context.Context, compose []string) {
	names := variableNames([]any{p.written.Services, p.written.Configs})
	for _, sources := range []map[string]fileSource{p.Secrets, p.Configs} {
		for _, source := range sources {
			names = append(names, variableNames("$"+source.Environment)...)
		}
	}
	file := map[string]string{}
	for _, name := range names {
		file["x-peerlab-"+name] = fmt.Sprintf("${%s+=}${%[1]s-}", name) // "=" says that it is set
	}
	text, _ := json.Marshal(file) // cannot fail for strings
	args := slices.Concat(compose[1:], []string{"-f", "-", "config", "--format", "json"})
	cmd := exec.CommandContext(ctx, compose[0], args...) //nolint:gosec // the user's Compose
	cmd.Stdin = bytes.NewReader(text)
	var filled object
	if output, err := cmd.Output(); err != nil || json.Unmarshal(output, &filled) != nil {
		return
	}
	p.variables = map[string]string{}
	for _, name := range names {
		if value, isSet := strings.CutPrefix(fmt.Sprint(filled["x-peerlab-"+name]), "="); isSet {
			p.variables[name] = strings.ReplaceAll(value, "$$", "$")
		}
	}
}

// readMentioned returns the text of some files, and of all YAML files that they mention.
func readMentioned(files []string) string {
	var all strings.Builder
	for i := 0; i < len(files); i++ {
		text, _ := os.ReadFile(files[i]) // not every mention is a file
		all.Write(append(text, '\n'))
		for _, name := range regexp.MustCompile(`[\w./-]+\.ya?ml\b`).FindAllString(string(text), -1) {
			if file := filepath.Join(filepath.Dir(files[i]), name); !slices.Contains(files, file) {
				files = append(slices.Clip(files), file)
			}
		}
	}
	return all.String()
}

// maskVariables masks the variables of a setting that are in its value. If they do not account for
// all that the file does not spell out, as with env_file, it masks the whole value under a name.
func (b *block) maskVariables(name, value string, setting any) {
	rest, masksWhole := value, false
	longestFirst := func(x, y string) int { return len(b.variables[y]) - len(b.variables[x]) }
	for _, variable := range slices.SortedStableFunc(slices.Values(variableNames(setting)), longestFirst) {
		if v := b.variables[variable]; v != "" && strings.Contains(value, v) {
			b.mask(variable, v)
			rest = strings.ReplaceAll(rest, v, markUnknown)
			masksWhole = masksWhole || needsWholeMask(value, v)
		}
	}
	literal, _ := literalText(setting)
	written := bareWords(fmt.Sprintln(literal, setting)) // the setting also has nested defaults
	isUnknown := func(part string) bool {
		return !strings.Contains(written, strings.TrimSpace(bareWords(part)))
	}
	if masksWhole || slices.ContainsFunc(strings.Split(rest, markUnknown), isUnknown) {
		b.mask(name, value)
	}
}

// needsWholeMask reports whether a value would still show a secret that is masked alone: because it
// is inside a token, or is a short password in an address. Other short ones, such as ports, may show.
func needsWholeMask(value, secret string) bool {
	mask := record.NewSecrets(map[string]string{secret: "secret"}, nil).Mask
	if isShort := mask(secret) == secret; isShort {
		return strings.Contains(value, ":"+secret+"@")
	}
	return mask(value) == value
}

// mask has runs show a name in place of a value, and in place of its password if it is a URL.
func (b *block) mask(name, value string) {
	if value != "" && b.masked[name] != value {
		b.masked[freeName(name, b.masked)] = value
	}
	if address, err := url.Parse(value); err == nil && address.User != nil {
		password, _ := address.User.Password()
		b.mask(name+"_password", password)
	}
}

// bareWords returns the words of a text without quotes and backslashes, each between its own spaces.
func bareWords(text string) string {
	return " " + strings.Join(strings.Fields(strings.NewReplacer(`"`, "", "'", "", `\`, "").Replace(text)), "  ") + " "
}
