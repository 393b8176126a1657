package workbench

import (
	"cmp"
	"crypto/rand"
	"encoding/hex"
	"slices"
	"strconv"
	"strings"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/bootstrap/dial"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/config"
	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/membership"
	"peerlab.example/peerlab/internal/peer"
)

// This file defines the settings of "peerlab peer". Each config.Field becomes a flag, an
// environment variable and a key of the configuration file. Its Live says whether it can change
// while the peer runs. A profile is a named set of gossip timings, such as lan or fast.

// DefaultProfile is the gossip profile of peers.
const DefaultProfile = "local"

// Settings returns the settings of "peerlab peer" with these applications.
func Settings(apps []func() app.App) *config.Table {
	components := Components(apps)
	console := group("console", []config.Field{
		{Key: "no-console", Kind: app.Bool, Default: "false", Summary: "run without a console until signalled"},
		{
			Key: "allow-shell", Kind: app.Bool, Default: "false",
			Summary: "let remote consoles and coordinators run shell commands and eval here",
		},
	})
	fields := slices.Concat(identitySettings(), membershipSettings(), CommonFields("warn", components...), ConsoleFields(), console)
	return config.New("peerlab peer", fields, func(get func(string) string) error {
		_, err := Tuning(get)
		return err
	})
}

// Components returns the parts of a peer that can have log levels of their own, sorted.
func Components(apps []func() app.App) []string {
	components := append(phrase.Each(apps, func(a func() app.App) string { return a().Name() }), "membership", "node", "peer")
	slices.Sort(components)
	return components
}

func identitySettings() []config.Field {
	b := make([]byte, 2)
	_, _ = rand.Read(b) // never fails
	return group("peer", []config.Field{
		{
			Key: "name", Kind: app.Text, Default: "peer-" + hex.EncodeToString(b), DefaultDoc: "peer-XXXX",
			Summary: "name of the peer, unique in its group",
		},
		{Key: "group", Kind: app.Text, Default: "default", Summary: "group to join"},
		{
			Key: "bootstrap", Kind: app.Text, Check: dial.CheckDiscovery,
			Summary: "bootstrap service: host:port or http(s)://HOST (comma-separated for replicas), or dns:NAME:PORT",
		},
		{
			Key: "bootstrap-timeout", Kind: app.Duration, Default: "0s",
			Summary: "timeout for reaching a bootstrap service or a known member; 0 means no timeout",
		},
		{Key: "listen", Kind: app.HostPort, Default: "127.0.0.1:0", Summary: "address for gRPC; port 0 picks a free one"},
		{
			Key: "gossip", Kind: app.HostPort, Default: "127.0.0.1:0", Live: config.WhileStopped,
			Summary: "address for gossip over UDP and TCP; port 0 picks a free one",
		},
		{Key: "advertise", Kind: app.Text, Summary: "host name or IP address to advertise; needed if --listen or --gossip is 0.0.0.0"},
		{
			Key: "init", Kind: app.Enum, Values: []string{"auto", "yes", "no"}, Default: "auto",
			Summary: "join the group at startup; auto means yes, except with -e, -f or --coordinator",
		},
	})
}

func membershipSettings() []config.Field {
	fields := []config.Field{{
		Key: "profile", Kind: app.Enum, Values: membership.Profiles(), Default: DefaultProfile,
		Live: config.WhileStopped, Group: "membership",
		Summary: "gossip timing profile; none runs the applications without membership",
	}}
	live := membership.LiveFields()
	for i, s := range new(membership.Tuning).Fields() {
		f := config.Field{
			Key: s.Name, Kind: app.Duration, Summary: s.Summary, Live: config.WhileStopped, Group: "membership",
			Inherit: func(get func(string) string) (value, from string) {
				profile := get("profile")
				t, _ := membership.Profile(profile) // config rejects unknown profiles
				return t.Fields()[i].Value(), "profile " + profile
			},
		}
		// The zero value shows the type: it is "0" for a number, and "0s" for a duration.
		if _, err := strconv.Atoi(s.Value()); err == nil {
			f.Kind = app.Int
		}
		if slices.Contains(live, s.Name) {
			f.Live = config.Always
		}
		fields = append(fields, f)
	}
	return fields
}

// Tuning returns the gossip timings of settings, or an error if they do not fit together.
func Tuning(get func(key string) string) (membership.Tuning, error) {
	t, err := membership.Profile(get("profile"))
	if err != nil {
		return t, err
	}
	for _, s := range t.Fields() {
		value := get(s.Name)
		if value == s.Value() {
			continue
		}
		if err := t.Set(s.Name, value); err != nil {
			return t, err
		}
	}
	return t, t.Validate()
}

// PeerConfig returns the configuration of a peer with these values.
func PeerConfig(v config.Values) peer.Config {
	tuning, _ := Tuning(v.Get) // Resolve has checked the timings
	return peer.Config{
		Name: v.Get("name"), Group: v.Get("group"), Listen: v.Get("listen"), Gossip: v.Get("gossip"), Advertise: v.Get("advertise"),
		Tuning: tuning, BootstrapAddr: v.Get("bootstrap"), BootstrapTimeout: v.Duration("bootstrap-timeout"),
	}
}

// TimingNames returns the names of the settings that are gossip timings.
func TimingNames() []string {
	return phrase.Each(new(membership.Tuning).Fields(), func(s membership.Setting) string { return s.Name })
}

// CommonFields returns the log and security settings of a command. level is the default log level,
// and components are the parts that can have log levels of their own. Only daemons (peers and the
// bootstrap service) have components, so only they get the settings log-components and
// operator-token-file.
func CommonFields(level string, components ...string) []config.Field {
	log := []config.Field{
		{
			Key: "log-level", Kind: app.Enum, Values: daemon.LogLevels, Default: level, Live: config.Always,
			Summary: "lowest level to log on standard error",
		},
		{
			Key: "log-format", Kind: app.Enum, Values: daemon.LogFormats, Default: "auto",
			Summary: "format of the log; auto means console on a terminal, else json",
		},
		{Key: "log-file", Kind: app.File, Live: config.Always, Summary: "also append the log to this file"},
	}
	security := []config.Field{
		{Key: "token-file", Kind: app.File, Summary: "file with the lab token, which authenticates calls and encrypts gossip"},
		{Key: "tls-cert", Kind: app.File, Summary: "PEM certificate of this process"},
		{Key: "tls-key", Kind: app.File, Summary: "PEM key of tls-cert"},
		{Key: "tls-ca", Kind: app.File, Summary: "PEM CA certificates to trust; servers then require client certificates"},
		{
			Key: "tls-ca-key", Kind: app.File,
			Summary: "PEM key of the first certificate in tls-ca; a process with no certificate issues its own",
		},
		{Key: "insecure", Kind: app.Bool, Default: "false", Summary: "allow non-loopback addresses without TLS and a token"},
	}
	if len(components) > 0 {
		log = append(log, config.Field{
			Key: "log-components", Kind: config.Levels, Names: components, Values: daemon.LogLevels, Live: config.Always,
			Summary: "log levels of components, such as " + components[0] + "=debug; components: " + strings.Join(components, ", "),
		})
		security = slices.Insert(security, 1, config.Field{
			Key: "operator-token-file", Kind: app.File, Summary: "file with the operator token, to reset and configure rosters",
		})
	}
	return append(group("log", log), group("security", security)...)
}

// ConsoleFields returns the settings of every console.
func ConsoleFields() []config.Field {
	return group("console", []config.Field{
		{
			Key: "output", Kind: app.Enum, Values: command.Formats(), Default: string(command.FormatTable), Live: config.Always,
			Summary: "format of results",
		},
		{
			Key: "color", Kind: app.Enum, Values: []string{"auto", "always", "never"}, Default: "auto",
			Summary: "use colours; auto means on a terminal, unless NO_COLOR is set",
		},
		{Key: "keep-going", Kind: app.Bool, Default: "false", Summary: "continue scripts after a failed command"},
	})
}

// group puts fields into a group.
func group(name string, fields []config.Field) []config.Field {
	for i := range fields {
		fields[i].Group = name
	}
	return fields
}

// settingCommands returns the commands for settings. Some settings can change while the peer runs.
func (l *Workbench) settingCommands(v config.Values, logs *daemon.Logs) []app.Spec {
	r := config.NewRuntime(v, l.Peer.Started,
		tuningTarget(l.Peer),
		config.Single("gossip", l.Peer.Gossip, l.Peer.SetGossip),
		config.Single("log-file", logs.File, logs.ToFile),
		config.Single("log-level", logs.Level, logs.SetLevel),
		config.Single("log-components",
			func() string { return config.FormatLevels(logs.ComponentLevels()) },
			func(value string) error { return logs.SetComponentLevels(config.ParseLevels(value)) }),
		config.Single("output",
			func() string { return l.Session.Option("output") },
			func(value string) error { return l.Session.SetOption("output", value) }),
	)
	keys := append([]string{"profile"}, TimingNames()...)
	const word, oldWord = "member", "memberlist" // the first word of the commands
	return append(r.Commands(), r.CommandsFor(word, oldWord, "the membership profile and timings", keys)...)
}

// tuningTarget returns the settings for the profile and the timings of a peer's membership.
func tuningTarget(p *peer.Peer) config.Target {
	timings := TimingNames()
	return config.Target{
		Keys: append([]string{"profile"}, timings...),
		Get: func(key, configured string) string {
			now := p.Tuning()
			if i := slices.Index(timings, key); i >= 0 {
				return now.Fields()[i].Value()
			}
			// The key is "profile". If single timings were changed, they match no profile's name.
			return cmp.Or(now.Name(), configured)
		},
		Apply: func(want func(string) string) error {
			tuning, err := Tuning(want)
			if err == nil {
				_, err = p.Configure(tuning)
			}
			return err
		},
	}
}
