package compose

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// load has Compose print the project twice: with the values of its variables, and as it is written.
// It shows none of Compose's messages, because they quote those values.
func load(ctx context.Context, files []string) (*project, error) {
	var source []byte
	var flags []string
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, fmt.Errorf("--compose: %w", err)
		}
		source, flags = append(source, text...), append(flags, "-f", file)
	}
	program, err := findCompose(ctx)
	if err != nil {
		return nil, err
	}
	config := slices.Concat(program, flags, []string{"config"})
	advice := "Its messages can quote secrets; to see them, run: " + phrase.ShellWords(config...) + " --quiet"
	resolved, warned, err := run(ctx, config, "--format", "json")
	if err != nil {
		return nil, fmt.Errorf("cannot convert %s, because Compose failed (%w). %s", files[0], err, advice)
	}
	p, err := decode(resolved)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", files[0], err)
	}
	if warned {
		p.notes = append(p.notes, "Compose has warnings, as for an unset variable. "+advice)
	}
	written, _, err := run(ctx, config, "--format", "json", "--no-interpolate", "--no-env-resolution", "--no-path-resolution")
	if err != nil || p.written.decode(written, source) != nil {
		p.notes = append(p.notes, "Compose cannot print this file without its variables, so all values are treated as secrets")
	}
	p.written.mentioned = readMentioned(files)
	p.loadVariables(ctx, slices.Concat(program, flags))
	p.noteOverride(files)
	p.dir, err = filepath.Abs(filepath.Dir(files[0]))
	return p, err
}

// findCompose returns the command that starts Compose.
func findCompose(ctx context.Context) ([]string, error) {
	for _, program := range [][]string{{"docker", "compose"}, {"docker-compose"}} {
		version, _, err := run(ctx, program, "version", "--short")
		if err == nil && !bytes.HasPrefix(version, []byte("1.")) { // version 1 prints no JSON
			return program, nil
		}
	}
	return nil, errors.New(`--compose needs "docker compose" or "docker-compose", version 2 or newer; ` +
		"install it from Docker or conda-forge. It needs no Docker engine")
}

// run returns the output of a command, and whether it printed a warning that matters.
func run(ctx context.Context, command []string, flags ...string) (output []byte, warned bool, err error) {
	var stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, command[0], slices.Concat(command[1:], flags)...) //nolint:gosec // the user's Compose
	cmd.Stderr = &stderr
	output, err = cmd.Output()
	return output, hasWarning(stderr.String()), err
}

// hasWarning ignores the warning about the key "version", which changes nothing.
func hasWarning(stderr string) bool {
	for line := range strings.Lines(stderr) {
		if !strings.Contains(line, "`version` is obsolete") {
			return true
		}
	}
	return false
}

// decode reads the output of "docker compose config --format json".
func decode(text []byte) (*project, error) {
	text = bytes.ReplaceAll(text, []byte("$$"), []byte("$")) // Compose escapes its output again
	var p project
	var untyped struct{ Services map[string]object }
	if err := errors.Join(json.Unmarshal(text, &p), json.Unmarshal(text, &untyped)); err != nil {
		return nil, fmt.Errorf("unexpected output of Compose: %w", err)
	}
	for name, s := range p.Services {
		s.name, s.keys = name, untyped.Services[name]
		if s.replicas() == 0 {
			delete(p.Services, name)
		}
	}
	if len(p.Services) == 0 {
		return nil, errors.New("no service is enabled; if they have profiles, set COMPOSE_PROFILES")
	}
	return &p, nil
}

// noteOverride names an override file that a plain "docker compose up" would also read.
func (p *project) noteOverride(files []string) {
	for _, extension := range []string{".yaml", ".yml"} {
		override := strings.TrimSuffix(files[0], filepath.Ext(files[0])) + ".override" + extension
		isGiven := slices.Contains(phrase.Each(files, filepath.Clean), filepath.Clean(override))
		if _, err := os.Stat(override); err == nil && !isGiven {
			p.notes = append(p.notes, override+" is not read; to add it, repeat --compose")
		}
	}
}
