package interp

import (
	"context"
	"fmt"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/suite"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// runScript runs a step that executes a file of commands at each of its peers, in parallel.
func (f *stepRunner) runScript(ctx context.Context, s *suite.Script) error {
	if within := s.Within.V; within > 0 {
		bounded, cancel := context.WithTimeoutCause(ctx, within, fmt.Errorf("not done within %s", within))
		defer cancel()
		ctx = bounded
	}
	return f.forEachPeer(func(at *stepRunner, i int) error {
		at.names = f.names[i : i+1]
		err := at.runScriptAt(ctx, s, f.names[i])
		if err != nil {
			at.trace.Detail("%s", err)
		}
		return err
	})
}

// runScriptAt runs the commands of the file at one peer, until the first failure. The name of the
// file may depend on the peer, and the parser has already loaded its lines.
func (f *stepRunner) runScriptAt(ctx context.Context, s *suite.Script, name string) error {
	file, err := s.File.Bind(f.varsAt(name))
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	for _, l := range s.Lines[file] {
		before := len(f.trace.Details)
		err := f.runCommand(ctx, &suite.Command{Line: words.Known(l.Command)})
		stack := record.Stack(f.trace.Details[before:]) // keep only a stack; the error repeats the other details
		f.trace.Details = append(f.trace.Details[:before], stack...)
		if err != nil {
			return fmt.Errorf("%s: %s: %w", name, l.Place, err)
		}
	}
	return nil
}
