package console

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"

	"peerlab.example/peerlab/internal/command"
)

// resultTarget is where the result of a command goes: the screen, a variable, a file, or a pipe to
// a shell command.
type resultTarget struct {
	kind targetKind
	what string // a variable, a path or a shell command
	add  bool   // append to the file
}

type targetKind int

const (
	toScreen targetKind = iota
	toVariable
	toFile
	toPipe
)

// format returns the format that a target needs. usual is the format that the user has chosen.
func (t resultTarget) format(usual command.Format) command.Format {
	if t.kind == toVariable {
		return command.FormatJSON
	}
	if t.kind == toPipe && (usual == command.FormatTable || usual == command.FormatYAML) {
		switch name, _, _ := strings.Cut(t.what, " "); filepath.Base(name) {
		case "jq", "gojq", "jaq":
			return command.FormatJSON
		case "yq":
			return command.FormatYAML
		}
	}
	return usual
}

// resultBuffer collects the results of a line, which may run many commands. Several goroutines may
// write, even after close, because abandoned commands may still run.
type resultBuffer struct {
	mu     sync.Mutex
	buf    bytes.Buffer // guarded by mu
	closed bool         // guarded by mu
}

// close returns the results, and ignores later ones.
func (r *resultBuffer) close() []byte {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.closed = true
	return r.buf.Bytes()
}

// maxResults limits how many bytes a line can write to a file or a program.
const maxResults = 4 * command.MaxOutput

// Write fails when there are too many results.
func (r *resultBuffer) Write(p []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		return len(p), nil
	}
	if r.buf.Len()+len(p) > maxResults {
		return 0, fmt.Errorf("the results of the line are larger than %d MiB", maxResults>>20)
	}
	return r.buf.Write(p)
}

// deliver takes the result of a statement to its target. exact is the result as JSON with
// unambiguous values, such as bytes(hex:ff01), or "". Only a variable keeps it. out is the usual
// output.
func (s *Session) deliver(ctx context.Context, to resultTarget, result []byte, exact string, out io.Writer) error {
	switch to.kind {
	case toVariable:
		return s.setVariable(to.what, command.Variable{Text: variableText(string(bytes.TrimRight(result, "\n"))), Exact: variableText(exact)})
	case toFile:
		mode := os.O_TRUNC
		if to.add {
			mode = os.O_APPEND
		}
		file, err := os.OpenFile(filepath.Clean(to.what), os.O_CREATE|os.O_WRONLY|mode, 0o644) //nolint:gosec // others may read the file, as after > in a shell; umask applies
		if err == nil {
			_, err = file.Write(result)
			err = errors.Join(err, file.Close())
		}
		return err
	case toPipe:
		return s.Pipe(ctx, to.what, result, out)
	}
	_, err := out.Write(result)
	return err
}

// Pipe passes a result to a shell command on the user's machine.
func (s *Session) Pipe(ctx context.Context, shell string, result []byte, out io.Writer) error {
	cmd := shellCommand(ctx, shell)
	cmd.Stdin, cmd.Env = bytes.NewReader(result), s.environment()
	if t := s.prompt(out); t != nil {
		return shellError(ctx, shell, runOn(t, cmd)) // the program can use the terminal, for colours or as a pager
	}
	notes := s.Output.Notes()
	defer notes.Flush()
	cmd.Stdout, cmd.Stderr = out, notes
	return shellError(ctx, shell, runGroup(ctx, cmd))
}

// environment returns the environment of the process and the variables of the session.
func (s *Session) environment() []string {
	env := os.Environ()
	s.mu.Lock()
	defer s.mu.Unlock()
	for name, value := range s.vars {
		if len(value.Text) < maxEnv && !strings.Contains(value.Text, "\x00") {
			env = append(env, name+"="+value.Text)
		}
	}
	return env
}

// maxEnv is the longest variable that is passed to a program. Linux allows 128 KiB for one string.
const maxEnv = 64 << 10

// shellCommand returns a shell command that ends with ctx.
func shellCommand(ctx context.Context, line string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "sh", "-c", line) //nolint:gosec // the user asked for it; remote callers need --allow-shell
	cmd.WaitDelay = shellGrace
	return cmd
}

func shellError(ctx context.Context, line string, err error) error {
	var exit *exec.ExitError
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case errors.As(err, &exit):
		return fmt.Errorf("%s: %s", line, exit.ProcessState)
	}
	return fmt.Errorf("%s: %w", line, err)
}
