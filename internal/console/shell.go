package console

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/lib/phrase"
)

// shellGrace is how long background programs of a shell can keep its output open after the shell
// has ended.
const shellGrace = time.Second

func (b *Builtins) shell() app.Spec {
	return app.Spec{
		Name: "shell", Group: "script",
		Summary: "run a shell command on the machine of the peer",
		Detail: "sh gets the rest of the line exactly as typed, and the variables of the console in its environment.\n" +
			"The command fails if the exit code is not 0. Its background processes stop when the peer exits.\n" +
			"Remote consoles and suites can use it only if the peer was started with --allow-shell.",
		Example: "shell --timeout 5s ./prepare.sh left | tail -1",
		Params:  []app.Param{{Name: "script", Kind: app.Raw}},
		Flags:   []app.Flag{{Name: "timeout", Kind: app.Duration, Default: "1m", Summary: "timeout for the command; 0 means none"}},
		Run: func(ctx context.Context, env *app.Env, args app.Args) (any, error) {
			if b.NoShell != "" {
				return nil, errors.New("there is no shell here: " + b.NoShell)
			}
			if env.Remote && !b.AllowShell {
				return nil, errors.New("remote callers cannot use shell, because it can run any program as the user of this peer; " +
					"to allow it, start the peer with --allow-shell")
			}
			return nil, runShell(ctx, env, args.String("script"), args.Duration("timeout"))
		},
	}
}

func runShell(ctx context.Context, env *app.Env, script string, timeout time.Duration) error {
	if timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, timeout, fmt.Errorf("shell: stopped after the timeout of %v", timeout))
		defer cancel()
	}
	cmd := shellCommand(ctx, script)
	out := newLineWriter(func(line string) { fmt.Fprintln(env.Out, phrase.Clean(line)) })
	cmd.Stdout, cmd.Stderr = out, out
	if f := frameOf(ctx); f != nil {
		cmd.Env = f.session.environment()
	}
	err := runGroup(ctx, cmd)
	out.Flush()
	if errors.Is(err, exec.ErrWaitDelay) {
		err = nil // the shell has ended; only a background program still uses its output
	}
	return shellError(ctx, "shell", err)
}
