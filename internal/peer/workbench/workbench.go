// Package workbench makes one peer with its commands, settings and console, for a process or a
// simulation. All connections use the network.Network that the caller provides.
package workbench

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/rs/zerolog"
	"google.golang.org/grpc"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/bootstrap/dial"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/config"
	"peerlab.example/peerlab/internal/console"
	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/peer"
	bootstrapv1 "peerlab.example/peerlab/proto/peerlab/bootstrap/v1"
	consolev1 "peerlab.example/peerlab/proto/peerlab/console/v1"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// Config configures a Workbench. All fields but Interactive, LogDir and NoShell are required.
type Config struct {
	Peer peer.Config
	// Deps has the things that differ between processes and simulations. New sets Apps, Log, Print
	// and Bootstrap.
	Deps peer.Deps
	Apps []func() app.App
	// Values has a value for each field of Settings.
	Values config.Values
	Logs   *daemon.Logs
	Output *console.Output
	// Interactive is set when a person sits at a terminal.
	Interactive bool
	// LogDir is the directory where remote callers may write log files. If it is empty, they may
	// not write any.
	LogDir string
	// NoShell, if not empty, disables the command "shell", and tells users why.
	NoShell string
	// Commands lets many peers in one process share the descriptions of their commands, which saves
	// memory. It may be nil.
	Commands *command.Shared
}

// Workbench is one peer with its commands and its console.
type Workbench struct {
	Peer     *peer.Peer
	Executor *command.Executor
	Session  *console.Session
	// Bootstrap is a client of the bootstrap service. It is nil if the peer uses no service.
	Bootstrap bootstrapv1.BootstrapServiceClient
	Events    *event.Log

	closeBootstrap func() error // closes the connections of Bootstrap
	log            zerolog.Logger
}

// New makes a peer and starts nothing.
func New(c Config) (*Workbench, error) {
	l := &Workbench{closeBootstrap: func() error { return nil }, Events: c.Deps.Events, log: c.Logs.Logger()}
	deps := c.Deps
	deps.Log, deps.Print = l.log, c.Output.Show
	for _, a := range c.Apps {
		deps.Apps = append(deps.Apps, a())
	}
	discovery, err := dial.Open(deps.Faults, deps.Security.Operator(), c.Peer.BootstrapAddr, nil)
	if err != nil {
		return nil, fmt.Errorf("--bootstrap: %w", err)
	}
	l.Bootstrap, l.closeBootstrap = discovery.Service, discovery.Close
	deps.Bootstrap, deps.Lookup = discovery.Service, discovery.Lookup
	live := command.Live{Members: func() []app.Member { return l.Peer.Members() }, Files: console.CompleteFiles}
	l.Executor = &command.Executor{Live: live, Done: l.logCommand, AllowCode: c.Values.Bool("allow-shell")}
	deps.Panics = &l.Executor.Panics
	service := console.NewService(l.Executor)
	l.Peer, err = peer.New(c.Peer, deps, func(r grpc.ServiceRegistrar) { consolev1.RegisterConsoleServiceServer(r, service) })
	if err != nil {
		return nil, errors.Join(err, l.closeBootstrap())
	}
	l.Session = console.NewSession(console.SessionConfig{
		Engine: l.Executor, Output: c.Output, Events: console.LogEvents(l.Events),
		Interactive: c.Interactive, KeepGoing: c.Values.Bool("keep-going"),
	})
	builtins := &console.Builtins{AllowShell: c.Values.Bool("allow-shell"), NoShell: c.NoShell}
	specs := slices.Concat(l.Peer.Commands(), l.settingCommands(c.Values, c.Logs), builtins.Specs(), logCommands{c.Logs, c.LogDir}.specs())
	if l.Executor.Table, err = c.Commands.New(specs...); err != nil {
		return nil, errors.Join(err, l.Close())
	}
	builtins.Bind(l.Executor.Table)
	_ = l.Session.SetOption("output", c.Values.Get("output")) // always a valid format
	return l, nil
}

// Close stops everything. The peer does not leave gracefully: see peer.Peer.Leave.
func (l *Workbench) Close() error {
	err := l.Peer.Close()
	l.Session.Close()
	return errors.Join(err, l.closeBootstrap())
}

// logCommand adds a finished command to the event log.
func (l *Workbench) logCommand(line string, o command.Outcome, took time.Duration) {
	e := &eventv1.Command{Line: phrase.Clean(line), Ok: o.Err == nil, DurationNs: int64(took)}
	if p, ok := errors.AsType[*command.PanicError](o.Err); ok {
		stack := strings.Join(command.CallLines(string(p.Stack)), "\n")
		l.log.Error().Str("line", e.GetLine()).Str("panic", fmt.Sprint(p.Value)).Str("stack", stack).Msg("a command panicked")
	}
	if o.Err != nil {
		e.Error = phrase.Clean(o.Err.Error())
	}
	l.Events.Emit(&eventv1.Event{What: &eventv1.Event_Command{Command: e}})
}

// Table returns the commands of a peer with these applications, and their metrics, models and
// rules. Use it to check command lines without a running peer. It builds a throwaway peer that
// never starts.
func Table(apps []func() app.App) (*command.Table, error) {
	values, err := Settings(apps).Resolve()
	if err != nil {
		return nil, err
	}
	logs, err := daemon.NewLogs(io.Discard, "json", "disabled", false, false, Components(apps)...)
	if err != nil {
		return nil, err
	}
	l, err := New(Config{
		Peer: PeerConfig(values), Values: values, Apps: apps, Logs: logs, Output: console.NewOutput(io.Discard, io.Discard),
		Deps:   peer.Deps{Faults: network.NewFaults(network.NewMemory().Host("127.0.0.1"), 0), Events: event.New("", 1)},
		LogDir: ".", // allows "log on" in suites
	})
	if err != nil {
		return nil, err
	}
	table := l.Executor.Table
	table.Metrics, table.Models = l.Peer.Metrics(), map[string]map[string]app.Model{}
	table.MemberCommands, table.MemberMetrics = l.Peer.MemberCommands(), peer.MemberMetrics()
	for _, a := range apps {
		a := a()
		if m, ok := a.(app.Modeler); ok {
			table.Models[a.Name()] = m.Model()
		}
	}
	table.Rules, err = rulesOf(apps)
	return table, errors.Join(err, l.Close())
}

// rulesOf returns the rules of all applications by name. A rule is a predicate, written in Go, over
// the states of several peers. A test suite can check it.
func rulesOf(apps []func() app.App) (map[string]app.Rule, error) {
	rules, owners := map[string]app.Rule{}, map[string]string{}
	for _, a := range apps {
		a := a()
		ruler, ok := a.(app.Ruler)
		if !ok {
			continue
		}
		own := ruler.Rules()
		for _, name := range slices.Sorted(maps.Keys(own)) {
			if owner, taken := owners[name]; taken {
				return nil, fmt.Errorf("the applications %s and %s both have a rule %q; rename one", owner, a.Name(), name)
			}
			if own[name].Check == nil || strings.TrimSpace(own[name].Command) == "" {
				return nil, fmt.Errorf("rule %q of application %s needs a command and a function", name, a.Name())
			}
			rules[name], owners[name] = own[name], a.Name()
		}
	}
	return rules, nil
}
