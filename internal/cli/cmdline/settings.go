package cmdline

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/config"
	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/peer/workbench"
)

// Common holds the settings of a command. They include those that peers, the bootstrap service,
// consoles and coordinators all have, such as logging and TLS.
type Common struct {
	config.Values
	// Secrets are the security settings.
	Secrets daemon.SecurityConfig
	// Color says whether the log has colours: auto, always or never. Empty means auto.
	Color string
	// components are the parts of the process that can have their own log levels. Only the commands
	// that have components also have the setting operator-token-file.
	components []string
}

// Add adds the common settings to a command that has no others.
func (c *Common) Add(cmd *cobra.Command) {
	c.AddSettings(cmd, commonTable(cmd))
}

// Logs starts the log on w.
func (c *Common) Logs(w io.Writer, terminal bool) (*daemon.Logs, error) {
	l, err := daemon.NewLogs(w, c.Get("log-format"), c.Get("log-level"), terminal, Colored(c.Color, terminal), c.components...)
	if err == nil && len(c.components) > 0 {
		err = l.SetComponentLevels(config.ParseLevels(c.Get("log-components")))
	}
	if err == nil {
		err = l.ToFile(c.Get("log-file"))
	}
	if err != nil {
		return nil, UsageError(err)
	}
	return l, nil
}

// Load loads the security settings.
func (c *Common) Load() (*daemon.Security, error) {
	s, err := daemon.LoadSecurity(c.Secrets)
	if err != nil {
		return nil, UsageError(err)
	}
	return s, nil
}

// AddSettings adds a flag to cmd for each field of table, which must have the fields of
// workbench.CommonFields. Before cmd runs, c gets the values from the configuration file, the
// environment and the flags.
func (c *Common) AddSettings(cmd *cobra.Command, table *config.Table) {
	cmd.Flags().SortFlags = false
	for _, f := range table.Fields() {
		flag := cmd.Flags().VarPF(&settingFlag{text: cmp.Or(f.DefaultDoc, f.Default), kind: f.Kind}, f.Key, "", f.Usage())
		flag.Hidden = f.Inherit != nil // its default comes from another setting
		flag.Annotations = Heading(f.Group)
		if f.Kind == app.Bool {
			flag.NoOptDefVal = "true"
		}
		if f.Kind == config.Levels {
			c.components = f.Names
		}
		if f.Kind != app.File && f.Kind != app.Text {
			// The call only fails for flags that do not exist.
			_ = cmd.RegisterFlagCompletionFunc(f.Key, cobra.FixedCompletions(f.Values, cobra.ShellCompDirectiveNoFileComp))
		}
	}
	BeforeRun(cmd, func() error { return c.read(cmd.Flags(), table) })
}

// FromEnvironment reads the common settings for a command that has no flags for them.
func (c *Common) FromEnvironment(cmd *cobra.Command) error {
	return c.read(&pflag.FlagSet{}, commonTable(cmd))
}

func commonTable(cmd *cobra.Command) *config.Table {
	const defaultLogLevel = "warn"
	return config.New("peerlab "+cmd.Name(), workbench.CommonFields(defaultLogLevel), nil)
}

// read sets c from the configuration file, the environment and the flags.
func (c *Common) read(flags *pflag.FlagSet, table *config.Table) error {
	v, err := resolve(flags, table)
	if err != nil {
		return UsageError(err)
	}
	c.Values = v
	c.Secrets = daemon.SecurityConfig{
		CertFile: v.Get("tls-cert"), KeyFile: v.Get("tls-key"), CAFile: v.Get("tls-ca"), CAKeyFile: v.Get("tls-ca-key"),
		TokenFile: v.Get("token-file"), Insecure: v.Bool("insecure"),
	}
	if hasOperatorToken := len(c.components) > 0; hasOperatorToken {
		c.Secrets.OperatorTokenFile = v.Get("operator-token-file")
	}
	return nil
}

// AddFile adds the flag --config to a command with settings.
func AddFile(cmd *cobra.Command, heading string) {
	cmd.Flags().String("config", os.Getenv(config.ConfigEnv),
		"read settings from `FILE`; environment variables such as PEERLAB_NAME and flags override it")
	GroupFlags(cmd, heading)
	cmd.Flags().Lookup("config").DefValue = "" // keep the environment out of the help
}

// resolve returns the values from all sources, or an error that lists all mistakes.
func resolve(flags *pflag.FlagSet, table *config.Table) (config.Values, error) {
	var file config.Settings
	var fileErr error
	if path, _ := flags.GetString("config"); path != "" {
		file, fileErr = table.Load(path)
	}
	environment, environmentErr := table.FromEnvironment(os.Environ())
	given := map[string]string{}
	flags.Visit(func(f *pflag.Flag) { given[f.Name] = f.Value.String() })
	fromFlags, flagErr := table.FromFlags("--", given)
	timings, timingsErr := Tuned(flags)
	tuned, tunedErr := table.FromFlags("--tune ", timings)
	if err := errors.Join(fileErr, environmentErr, flagErr, timingsErr, tunedErr); err != nil {
		return config.Values{}, err
	}
	return table.Resolve(file, environment, fromFlags, tuned)
}

// settingFlag is the flag of a field. Its value is checked in resolve, together with all other
// sources.
type settingFlag struct {
	text string // the default at first
	kind app.Kind
}

func (f *settingFlag) String() string { return f.text }

// Set keeps a value from the command line.
func (f *settingFlag) Set(text string) error {
	f.text = text
	return nil
}

// Type returns the placeholder of the value in the help.
func (f *settingFlag) Type() string {
	switch f.kind {
	case app.Bool, app.Int, app.Duration:
		return string(f.kind)
	case app.File:
		return "FILE"
	case app.HostPort:
		return "host:port"
	default:
		return "string"
	}
}

// AddTune adds the flag --tune, which overrides a timing of the membership protocol.
func AddTune(flags *pflag.FlagSet) {
	flags.StringArray("tune", nil, "override a membership setting, `NAME=VALUE`, such as probe-interval=200ms; repeatable")
}

// Tuned returns the valid settings of --tune by name, and an error for the invalid ones.
func Tuned(flags *pflag.FlagSet) (map[string]string, error) {
	given, _ := flags.GetStringArray("tune") // nil if the command does not have the flag
	names, timings := workbench.TimingNames(), map[string]string{}
	var errs []error
	for _, text := range given {
		name, value, ok := strings.Cut(text, "=")
		switch {
		case !ok:
			errs = append(errs, fmt.Errorf("--tune %q: must be NAME=VALUE, such as probe-interval=200ms", text))
		case !slices.Contains(names, name):
			hint := cmp.Or(phrase.DidYouMean(name, names), ": use one of "+strings.Join(names, ", "))
			errs = append(errs, fmt.Errorf("--tune: unknown timing %q%s", name, hint))
		default:
			timings[name] = value
		}
	}
	return timings, errors.Join(errs...)
}
