package workbench

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/lib/phrase"
)

// defaultTail is how many lines "log tail" shows by default.
const defaultTail = 10

// noOwnLevel is the argument that makes "log component" remove a component's own level.
const noOwnLevel = "default"

// logCommands are the commands that show and change the log of a peer.
type logCommands struct {
	*daemon.Logs
	dir string // where remote callers may write log files; if empty, they may not write any
}

func (l logCommands) specs() []app.Spec {
	return []app.Spec{
		{
			Name: "log level", Aliases: []string{"log"},
			Summary: "show or change the log level", Example: "log level debug",
			Detail: "Components with their own level keep it; see \"log component\".",
			Params: []app.Param{{Name: "level", Kind: app.Enum, Optional: true, Values: daemon.LogLevels}}, Run: l.level,
		},
		{
			Name:    "log component",
			Summary: "set the log level of one component; \"default\" resets it", Example: "log component membership debug",
			Params: []app.Param{
				{Name: "component", Kind: app.Enum, Values: l.Components()},
				{Name: "level", Kind: app.Enum, Values: append(slices.Clone(daemon.LogLevels), noOwnLevel)},
			},
			Run: l.component,
		},
		{
			Name: "log components", Summary: "list the components of the peer and their log levels", Example: "log components",
			Run: l.components,
		},
		{
			Name: "log tail", Summary: "show the last lines of the log", Example: "log tail 20 --component membership",
			Detail: fmt.Sprintf("By default, shows %d lines, in JSON.", defaultTail),
			Params: []app.Param{{Name: "lines", Kind: app.Int, Optional: true}},
			Flags:  []app.Flag{{Name: "component", Kind: app.Enum, Summary: "show only the lines of this component", Values: l.Components()}},
			Run:    l.tail,
		},
		{
			Name: "log on", Local: l.dir == "", Summary: "also append the log to a file", Example: "log on peer.log",
			Detail: "In a suite, the file is in the suite's directory.",
			Params: []app.Param{{Name: "file", Kind: app.File}}, Run: l.on,
		},
		{
			Name: "log off", Local: l.dir == "", Summary: "stop writing the log to a file", Example: "log off",
			Run: func(context.Context, *app.Env, app.Args) (any, error) { return nil, l.ToFile("") },
		},
	}
}

func (l logCommands) level(_ context.Context, _ *app.Env, args app.Args) (any, error) {
	if args.Has("level") {
		return nil, l.SetLevel(args.String("level"))
	}
	return app.Record{{Name: "level", Value: l.Level()}}, nil
}

func (l logCommands) component(_ context.Context, _ *app.Env, args app.Args) (any, error) {
	levels := l.ComponentLevels()
	levels[args.String("component")] = args.String("level")
	maps.DeleteFunc(levels, func(_, level string) bool { return level == noOwnLevel })
	return nil, l.SetComponentLevels(levels)
}

func (l logCommands) components(context.Context, *app.Env, app.Args) (any, error) {
	t := app.Table{Columns: []string{"component", "level", "own"}}
	levels := l.ComponentLevels()
	for _, name := range l.Components() {
		level, own := levels[name]
		if !own {
			level = l.Level()
		}
		t.Add(name, level, own)
	}
	return t, nil
}

func (l logCommands) tail(_ context.Context, env *app.Env, args app.Args) (any, error) {
	n := defaultTail
	if args.Has("lines") {
		n = args.Int("lines")
	}
	for _, line := range l.Tail(n, args.String("component")) {
		if _, err := fmt.Fprintln(env.Out, phrase.Clean(line)); err != nil {
			return nil, err
		}
	}
	return nil, nil
}

// on runs "log on". Remote callers can only use files in l.dir.
func (l logCommands) on(_ context.Context, env *app.Env, args app.Args) (any, error) {
	file := args.String("file")
	if !env.Remote {
		return nil, l.ToFile(file)
	}
	root, err := os.OpenRoot(l.dir)
	if err != nil {
		return nil, fmt.Errorf("log on: %w", err)
	}
	defer func() { _ = root.Close() }()
	f, err := root.OpenFile(file, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600) // refuses paths and links that leave l.dir
	if err != nil {
		return nil, fmt.Errorf("log on: only files in %s can be used: %w", l.dir, err)
	}
	return nil, errors.Join(f.Close(), l.ToFile(filepath.Join(l.dir, file)))
}
