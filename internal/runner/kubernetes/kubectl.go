package kubernetes

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"time"

	"peerlab.example/peerlab/internal/runner"
)

// cluster selects a cluster and a namespace, like the flags of kubectl. Empty fields mean kubectl's
// defaults.
type cluster struct{ Kubeconfig, Context, Namespace string }

// command returns a call of kubectl for this cluster.
func (c cluster) command(ctx context.Context, args ...string) *exec.Cmd {
	for _, flag := range [][2]string{{"--kubeconfig", c.Kubeconfig}, {"--context", c.Context}, {"--namespace", c.Namespace}} {
		if flag[1] != "" {
			args = append(args, flag[0]+"="+flag[1])
		}
	}
	return exec.CommandContext(ctx, "kubectl", args...) //nolint:gosec // no shell reads the arguments
}

// run runs kubectl. If kubectl fails, the error contains its messages.
func (c cluster) run(ctx context.Context, in io.Reader, out io.Writer, args ...string) error {
	cmd := c.command(ctx, args...)
	var complaint bytes.Buffer
	cmd.Stdin, cmd.Stdout, cmd.Stderr = in, out, &complaint
	cmd.WaitDelay = time.Second // login plugins may outlive kubectl
	err := cmd.Run()
	said := errorMessages(complaint.String())
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return fmt.Errorf("kubectl %s: %w", args[0], context.Cause(ctx))
	case said == "":
		return fmt.Errorf("kubectl %s: %w", args[0], err)
	case unreachable().MatchString(said) && !strings.Contains(said, "denied the request"): // as webhooks do
		return fmt.Errorf("%w: kubectl %s: %s", errUnreachable, args[0], said)
	}
	return fmt.Errorf("kubectl %s: %s", args[0], said)
}

var (
	errUnreachable = fmt.Errorf("%w the cluster", runner.ErrUnreachable)
	// unreachable matches the messages that kubectl prints if the cluster does not answer or has an
	// internal error.
	unreachable = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?m)^(Unable to connect to the server|The connection to the server|` +
			`Error from server( \((InternalError|ServiceUnavailable|ServerTimeout|Timeout|TooManyRequests)\))?:)|: dial tcp `)
	})
	// noise matches text to remove from kubectl's messages: log lines, hints on flags, and the word
	// "error", which peerlab prints itself.
	noise = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?m)^[IWEF]\d{4} .*|^See 'kubectl .*|; if you choose to ignore these errors.*|^[Ee]rror: `)
	})
)

// errorMessages returns the error messages in the output of kubectl.
func errorMessages(output string) string {
	lines := strings.FieldsFunc(noise().ReplaceAllString(output, ""), func(r rune) bool { return r == '\n' })
	return strings.Join(lines, "\n")
}
