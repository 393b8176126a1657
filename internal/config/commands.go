package config

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/lib/phrase"
)

// This file defines the console commands that show, set, save and load the settings of a running
// peer. Each setting is a Field of a Table, and has a key such as log-level.

// Commands returns "config show", "config set", "config save" and "config load".
func (r *Runtime) Commands() []app.Spec {
	c := commands{runtime: r, table: r.table, group: "config", subject: "the configuration"}
	return []app.Spec{c.show(), c.set(), c.save(), c.load()}
}

// CommandsFor returns the commands show, save and load for only the fields with these keys. group
// replaces "config" as the first word of the commands, and alias is an old name of that word that
// still works. subject describes the fields in help texts, such as "the timings of membership".
func (r *Runtime) CommandsFor(group, alias, subject string, keys []string) []app.Spec {
	c := commands{runtime: r, table: r.table.subset(keys), group: group, alias: alias, subject: subject}
	return []app.Spec{c.show(), c.save(), c.load()}
}

// commands makes the commands for a part of the table.
type commands struct {
	runtime        *Runtime
	table          *Table
	group, subject string
	alias          string // the old name of the group, or ""
}

// spec completes s with the name of the command, such as "config show" for the word "show", and
// with an old name that still works, such as "showconfig".
func (c commands) spec(word string, s app.Spec) app.Spec {
	s.Name, s.Group = c.group+" "+word, c.group
	s.OldNames = []string{word + c.group}
	if c.alias != "" {
		s.OldNames = []string{c.alias + " " + word}
	}
	return s
}

// fields returns all keys with their current values, for tab completion.
func (c commands) fields() []app.Suggestion {
	values := c.runtime.Values()
	return phrase.Each(c.table.fields, func(f Field) app.Suggestion { return app.Suggestion{Text: f.Key, Description: values.Get(f.Key)} })
}

// settable returns the keys that can change without a restart, for tab completion.
func (c commands) settable() []app.Suggestion {
	var out []app.Suggestion
	for i, s := range c.fields() {
		live := c.table.fields[i].Live
		if live == WhileStopped {
			s.Description += " (changes " + string(live) + ")"
		}
		if live != AtStart {
			out = append(out, s)
		}
	}
	return out
}

// offers returns the values of a field, for tab completion. before has the arguments that are
// already typed, so before[0] is the field's key.
func (c commands) offers(before []string) []app.Suggestion {
	f, err := c.table.field(before[0])
	if err != nil {
		return nil
	}
	now := c.runtime.Values().Get(f.Key)
	var out []app.Suggestion
	for _, v := range f.offers() {
		s := app.Suggestion{Text: v}
		if v == now {
			s.Description = "now"
		}
		out = append(out, s)
	}
	return out
}

func (c commands) show() app.Spec {
	return c.spec("show", app.Spec{
		Summary: "show " + c.subject + ", or one field",
		Detail:  "Secrets stay hidden: only the names of their files are shown.",
		Example: c.group + " show --origin",
		Params:  []app.Param{{Name: "field", Kind: app.Word, Optional: true, Complete: c.fields}},
		Flags:   []app.Flag{{Name: "origin", Kind: app.Bool, Summary: "also show where each value comes from"}},
		Run: func(_ context.Context, _ *app.Env, args app.Args) (any, error) {
			values := c.runtime.Values()
			if args.Has("field") {
				return c.showField(values, args.String("field"))
			}
			t := app.Table{Columns: []string{"field", "value", "live"}}
			if args.Bool("origin") {
				t.Columns = slices.Insert(t.Columns, 2, "origin")
			}
			for _, f := range c.table.fields {
				v := values.Value(f.Key)
				row := []any{f.Key, v.Text, string(f.Live)}
				if args.Bool("origin") {
					row = slices.Insert(row, 2, any(v.Origin()))
				}
				t.Add(row...)
			}
			return t, nil
		},
	})
}

func (c commands) showField(values Values, key string) (any, error) {
	f, err := c.table.field(key)
	if err != nil {
		return nil, err
	}
	v := values.Value(f.Key)
	return app.Record{
		{Name: "field", Value: f.Key}, {Name: "value", Value: v.Text}, {Name: "origin", Value: v.Origin()},
		{Name: "live", Value: string(f.Live)}, {Name: "env", Value: f.Env()}, {Name: "summary", Value: f.Summary},
	}, nil
}

func (c commands) set() app.Spec {
	return c.spec("set", app.Spec{
		Summary: "change one field of " + c.subject,
		Detail:  `The column LIVE of "` + c.group + ` show" says which fields can change while the peer runs.`,
		Example: c.group + " set log-level debug",
		Params: []app.Param{
			{Name: "field", Kind: app.Word, Complete: c.settable},
			{Name: "value", Kind: app.Word, CompleteAfter: c.offers},
		},
		Run: func(_ context.Context, env *app.Env, args app.Args) (any, error) {
			f, err := c.table.field(args.String("field"))
			if err != nil {
				return nil, err
			}
			if f.Kind == app.File && env.Remote {
				return nil, fmt.Errorf("%s names a file, and can be set only at the peer's own console", f.Key)
			}
			text, err := f.parse(args.String("value"))
			if err != nil {
				return nil, fmt.Errorf("%s: %w", f.Key, err)
			}
			// Strict: a field that cannot change now is an error.
			changes, err := c.runtime.Apply(Settings{f.Key: {Text: text, Layer: Console}}, true)
			if err != nil || len(changes) == 0 {
				return nil, oneLine(err)
			}
			return app.Record{{Name: "field", Value: f.Key}, {Name: "value", Value: text}, {Name: "was", Value: changes[0].Was}}, nil
		},
	})
}

func (c commands) save() app.Spec {
	return c.spec("save", app.Spec{
		Local:   true,
		Summary: "save " + c.subject + " to a file that only you can read",
		Detail: "Without a file name, it writes " + c.group + ".yaml. The file has only the fields that differ from their defaults.\n" +
			"An existing file is overwritten only if it is a configuration, or with --force.",
		Example: c.group + " save peer.yaml",
		Params:  []app.Param{{Name: "file", Kind: app.File, Optional: true}},
		Flags:   []app.Flag{{Name: "force", Kind: app.Bool, Summary: "overwrite any file"}},
		Run: func(_ context.Context, _ *app.Env, args app.Args) (any, error) {
			file, named := args.String("file"), args.Has("file")
			if !named {
				file = c.group + ".yaml"
			}
			values := Values{table: c.table, settings: c.runtime.Values().settings} // only the fields of these commands
			if err := values.Save(file, args.Bool("force")); err != nil || named {
				return nil, oneLine(err)
			}
			return app.Record{{Name: "file", Value: file}}, nil
		},
	})
}

func (c commands) load() app.Spec {
	return c.spec("load", app.Spec{
		Local:   true,
		Summary: "load settings from a file",
		Detail: "The command lists each field of the file, and shows whether it needs a restart. Other fields keep their values.\n" +
			"If the file has an error, nothing changes.",
		Example: c.group + " load peer.yaml",
		Params:  []app.Param{{Name: "file", Kind: app.File}},
		Run: func(_ context.Context, _ *app.Env, args app.Args) (any, error) {
			settings, err := c.table.Load(args.String("file"))
			if err != nil {
				return nil, oneLine(err)
			}
			// Not strict: a field that cannot change now is only reported.
			changes, err := c.runtime.Apply(settings, false)
			if err != nil {
				return nil, oneLine(err)
			}
			t := app.Table{Columns: []string{"field", "value", "was", "state"}}
			for _, change := range changes {
				state := "applied"
				if change.Later != "" {
					state = "needs restart: " + change.Later
				}
				t.Add(change.Key, change.Value, change.Was, state)
			}
			return t, nil
		},
	})
}

// oneLine joins the lines of an error, because the console shows errors on one line.
func oneLine(err error) error {
	if err == nil || !strings.Contains(err.Error(), "\n") {
		return err
	}
	return errors.New(strings.ReplaceAll(err.Error(), "\n", "; "))
}
