package coordinator

import (
	"bytes"
	"cmp"
	"context"
	"encoding/gob"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"sync/atomic"

	"github.com/spf13/cobra"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/peer/workbench"
	"peerlab.example/peerlab/internal/system/gobuild"
)

// This file lets "peerlab lab" pick up edits of the user's Go code without exiting. The user's
// applications are compiled into this program, and peers are further processes of it. So the lab
// rebuilds the program, starts peers from the new binary, and asks that binary for its console
// commands, in order to parse and complete them at the prompt.

// labProgram tracks the latest build of this program, which "peerlab lab" starts as its peers. It
// implements prompt.Program.
type labProgram struct {
	// file is the path of the latest binary.
	file        atomic.Pointer[string]
	commands    *command.Table
	fileVersion string             // the fileStamp of the binary that commands came from
	builds      *gobuild.Rebuilder // nil before the first build
}

// newLabProgram returns the running version, which has these commands.
func newLabProgram(commands *command.Table) *labProgram {
	file, _ := os.Executable() // cmdline.SelfCommand reports the error later
	p := &labProgram{commands: commands, fileVersion: fileStamp(file)}
	p.file.Store(&file)
	return p
}

// selfCommand returns a command that runs the latest binary with args. Any goroutine may call it.
func (p *labProgram) selfCommand(args ...string) (*exec.Cmd, error) {
	cmd, err := cmdline.SelfCommand(args...)
	if err == nil {
		cmd.Path = *p.file.Load()
	}
	return cmd, err
}

// Build compiles this program again, and makes the result the latest build.
func (p *labProgram) Build(ctx context.Context) (err error) {
	if p.builds == nil {
		if p.builds, err = ownRebuilder(ctx); err != nil {
			return err
		}
	}
	return p.builds.Build(ctx, func(file string) error { return p.adopt(ctx, file) })
}

// Commands returns the console commands of the latest build.
func (p *labProgram) Commands(ctx context.Context) *command.Table {
	if file := *p.file.Load(); fileStamp(file) != p.fileVersion { // somebody has replaced it
		_ = p.adopt(ctx, file) // an older release cannot list its commands, so the known ones stay
	}
	return p.commands
}

// adopt makes a binary the latest build, unless it fails to start.
func (p *labProgram) adopt(ctx context.Context, file string) error {
	commands, err := commandsOf(ctx, file)
	if err == nil {
		p.commands, p.fileVersion = commands, fileStamp(file)
		p.file.Store(&file)
	}
	return err
}

func (p *labProgram) close() {
	if p.builds != nil {
		p.builds.Close()
	}
}

// listCommands is the hidden command that writes a commandList to a file. Standard output would not
// do, because the user's code may print there.
const listCommands = "list-commands"

// commandList is what a new build of this program reports to the running one. Package gob omits the
// functions in it.
type commandList struct {
	Specs   []*app.Spec
	Metrics []app.Metric
}

func newListCommands(apps []func() app.App) *cobra.Command {
	return &cobra.Command{
		Use: listCommands + " FILE", Hidden: true, Args: cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			table, err := workbench.Table(apps)
			if err != nil {
				return err
			}
			var list bytes.Buffer
			err = gob.NewEncoder(&list).Encode(commandList{table.Specs(), table.Metrics})
			return cmp.Or(err, os.WriteFile(args[0], list.Bytes(), 0o600))
		},
	}
}

// commandsOf returns the commands and metrics of another version of this program, for parsing.
func commandsOf(ctx context.Context, program string) (*command.Table, error) {
	file, err := os.CreateTemp("", "peerlab-commands-")
	if err != nil {
		return nil, err
	}
	defer func() { _, _ = file.Close(), os.Remove(file.Name()) }()
	cmd := exec.CommandContext(ctx, program, "coordinator", listCommands, file.Name()) //nolint:gosec // this program
	cmd.Args[0] = os.Args[0]
	if out, err := cmd.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("the new program failed to start: %w\n%s", err, bytes.TrimSpace(out))
	}
	var list commandList
	if err := gob.NewDecoder(file).Decode(&list); err != nil {
		return nil, fmt.Errorf("read the commands of the new program: %w", err)
	}
	table, err := command.New(phrase.Each(list.Specs, func(s *app.Spec) app.Spec {
		// Only peers run commands, so this process needs just a stub.
		s.Run = func(context.Context, *app.Env, app.Args) (any, error) { return nil, errors.ErrUnsupported }
		return *s
	})...)
	table.Metrics = list.Metrics
	return table, err
}
