package docker

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"regexp"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/runner"
)

// commandTimeout limits all commands except "pull" and "load".
const commandTimeout = 2 * time.Minute

// sayFunc prints a note for the user.
type sayFunc = func(format string, args ...any)

// engine is the container engine that the docker command finds.
type engine struct {
	// run runs the docker command, and returns its standard output.
	run func(ctx context.Context, c dockerCall) (string, error)
	// arch is the engine's GOARCH, and clockOffset is how far its clock is ahead of ours. Both are
	// set by connect.
	arch        string
	clockOffset time.Duration
	// podman is set if the engine is podman. ownContainerID is the container of this engine in
	// which this process runs, or "". Both are set by connect.
	podman         bool
	ownContainerID string
}

// dockerCall is one use of the docker command.
type dockerCall struct {
	args  []string
	input io.Reader
	// mergeStderr adds standard error to the output. ignoreInterrupt keeps Ctrl-C from reaching the
	// command.
	mergeStderr, ignoreInterrupt bool
}

// runDocker runs the user's docker command. Its errors have what the command has said.
func runDocker(ctx context.Context, c dockerCall) (string, error) {
	var out, complaint bytes.Buffer
	cmd := exec.CommandContext(ctx, "docker", c.args...) //nolint:gosec // the user's docker, with arguments of ours
	cmd.Stdin, cmd.Stdout, cmd.Stderr, cmd.WaitDelay = c.input, &out, &complaint, 10*time.Second
	if c.mergeStderr {
		cmd.Stderr = &out
	}
	if c.ignoreInterrupt {
		setOwnProcessGroup(cmd)
	}
	err := cmd.Run()
	said := strings.Join(strings.Fields(complaint.String()), " ")
	switch {
	case err == nil:
		return strings.TrimSpace(out.String()), nil
	case ctx.Err() != nil:
		return "", context.Cause(ctx)
	case said != "":
		said = strings.TrimPrefix(said, "Error response from daemon: ")
		return "", errors.New(phrase.Clean(strings.TrimSuffix(said, ".")))
	}
	return "", err
}

func (e *engine) call(ctx context.Context, c dockerCall) (string, error) {
	late := fmt.Errorf("timed out after %s", commandTimeout)
	ctx, cancel := context.WithTimeoutCause(ctx, commandTimeout, late)
	defer cancel()
	return e.run(ctx, c)
}

// query runs a command that changes nothing.
func (e *engine) query(ctx context.Context, args ...string) (string, error) {
	return e.call(ctx, dockerCall{args: args})
}

// mutate runs a command that creates or removes a resource. Once started, it cannot be interrupted,
// because the engine would finish the work anyway, perhaps after our cleanup.
func (e *engine) mutate(ctx context.Context, input io.Reader, args ...string) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if _, err := e.call(context.WithoutCancel(ctx), dockerCall{args: args, input: input, ignoreInterrupt: true}); err != nil {
		return fmt.Errorf("docker %s %s: %w", args[0], args[1], err)
	}
	return nil
}

// now returns the time of the engine, which all its users agree on.
func (e *engine) now() time.Time { return time.Now().Add(e.clockOffset) }

// connect checks that the engine answers, and that it runs Linux containers.
func (e *engine) connect(ctx context.Context) error {
	// When podman is installed as "docker", it prints "docker version" in lower case, unlike
	// Docker. Errors are ignored here, because the next command reports them.
	if client, _ := e.query(ctx, "--version"); strings.HasPrefix(client, "podman") || strings.HasPrefix(client, "docker version") {
		return usage(`the command "docker" is podman, which is not supported; use Docker, or --runner netns`)
	}
	out, err := e.query(ctx, "version", "--format", "{{with .Server}}{{.Os}}/{{.Arch}}/{{range .Components}}{{.Name}}{{end}}{{end}}")
	if err != nil {
		return unreachable(err)
	}
	system, rest, _ := strings.Cut(out, "/")
	arch, parts, _ := strings.Cut(rest, "/")
	if system != "linux" {
		return usage("the Docker engine runs containers for %q; switch it to Linux containers", system)
	}
	if out, err = e.query(ctx, "info", "--format", "{{.SystemTime}}"); err != nil {
		return unreachable(err)
	}
	now, err := time.Parse(time.RFC3339Nano, out)
	if err != nil {
		return fmt.Errorf("read the clock of the Docker engine: %w", err)
	}
	e.arch, e.clockOffset = arch, time.Until(now)
	e.podman, e.ownContainerID = strings.Contains(parts, "Podman"), e.ownContainer(ctx)
	return nil
}

// unreachable explains why the docker command got no answer from an engine.
func unreachable(err error) error {
	if errors.Is(err, exec.ErrNotFound) {
		return usage("--runner docker needs the command \"docker\", which is not in PATH; " +
			"get it from https://docs.docker.com/get-started/get-docker/")
	}
	advice := `start Docker, or choose an engine with DOCKER_HOST or "docker context use"`
	if regexp.MustCompile(`(?i)permission denied|access is denied`).MatchString(err.Error()) {
		advice = `join the group that owns the Docker socket (usually "docker"), and log in again`
	}
	return fmt.Errorf("%w the Docker engine; %s\ndocker says: %w", runner.ErrUnreachable, advice, err)
}

// lines returns the lines of a text that are not empty.
func lines(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return r == '\n' || r == '\r' })
}

func usage(format string, args ...any) error {
	return &runner.UsageError{Err: fmt.Errorf(format, args...)}
}
