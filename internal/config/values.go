package config

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/lib/phrase"
)

// Layer is where a value came from.
type Layer string

// The sources of values. Each takes precedence over those above it.
const (
	Default     Layer = "default"
	File        Layer = "file"
	Environment Layer = "env"
	Flag        Layer = "flag"
	Console     Layer = "console" // changes while the role runs
)

// Value is the value of a field, and where it came from.
type Value struct {
	Text  string
	Layer Layer
	// From says where the value was set: "peer.yaml:3:1", "PEERLAB_NAME", "--name".
	From string
}

// Origin describes the source, such as "file peer.yaml:3:1".
func (v Value) Origin() string {
	if v.Layer == Default && v.From != "" {
		return v.From
	}
	return strings.TrimSpace(string(v.Layer) + " " + v.From)
}

// EnvPrefix begins the names of all variables.
const EnvPrefix = "PEERLAB_"

// ConfigEnv is the variable with the path of the configuration file, like the flag --config.
const ConfigEnv = EnvPrefix + "CONFIG"

// Settings holds the values of one source, by key.
type Settings map[string]Value

// set checks a value and keeps it.
func (s Settings) set(f Field, text string, layer Layer, from string) error {
	value, err := f.parse(text)
	if err == nil {
		s[f.Key] = Value{Text: value, Layer: layer, From: from}
	}
	return err
}

// minTypoLength is the length of the shortest name that can be a misspelt variable. Shorter names,
// such as PEERLAB_HOME and PEERLAB_NAME, are similar by chance.
const minTypoLength = len(EnvPrefix) + 6

// FromEnvironment reads the variables of the fields. environ has the form of os.Environ. Empty
// variables are ignored. Unknown ones are only an error if they look like a misspelt field, because
// other roles have other fields, and container systems add variables such as PEERLAB_SERVICE_HOST.
func (t *Table) FromEnvironment(environ []string) (Settings, error) {
	keys := map[string]string{} // by variable
	for _, f := range t.fields {
		keys[f.Env()] = f.Key
	}
	texts := map[string]string{}
	var errs []error
	for _, variable := range environ {
		name, text, _ := strings.Cut(variable, "=")
		key, known := keys[name]
		switch {
		case text == "" || name == ConfigEnv || !strings.HasPrefix(name, EnvPrefix):
		case known:
			texts[key] = text
		case len(name) >= minTypoLength:
			if suggestion := phrase.DidYouMean(name, slices.Sorted(maps.Keys(keys))); suggestion != "" {
				errs = append(errs, fmt.Errorf("%s: unknown setting%s", name, suggestion))
			}
		}
	}
	settings, err := t.from(Environment, texts, Field.Env)
	return settings, errors.Join(err, errors.Join(errs...))
}

// FromFlags reads the values of flags, by key. The name of a flag is the prefix and the key.
func (t *Table) FromFlags(prefix string, texts map[string]string) (Settings, error) {
	return t.from(Flag, texts, func(f Field) string { return prefix + f.Key })
}

// from checks the texts of a source, by key. name returns the name of a field in that source, such
// as PEERLAB_LOG_LEVEL.
func (t *Table) from(layer Layer, texts map[string]string, name func(Field) string) (Settings, error) {
	settings := Settings{}
	var errs []error
	for _, f := range t.fields {
		text, given := texts[f.Key]
		if !given {
			continue
		}
		if err := settings.set(f, text, layer, name(f)); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", name(f), err))
		}
	}
	return settings, errors.Join(errs...)
}

// Values has the values of all fields of a table. It is immutable.
type Values struct {
	table    *Table
	settings Settings
}

// Resolve merges sources. For each field, the last source that sets it wins. Resolve returns an
// error if values do not fit together.
func (t *Table) Resolve(sources ...Settings) (Values, error) {
	v := Values{table: t, settings: Settings{}}
	for _, source := range sources {
		maps.Copy(v.settings, source)
	}
	return v, v.validate()
}

// validate checks that the values fit together. It prefixes each error with where the offending
// value was set, such as "peer.yaml:3:1".
func (v Values) validate() error {
	if v.table.check == nil {
		return nil
	}
	err := v.table.check(v.Get)
	var joined interface{ Unwrap() []error }
	if !errors.As(err, &joined) {
		return err
	}
	var errs []error
	for _, err := range joined.Unwrap() {
		key, _, _ := strings.Cut(err.Error(), " ") // each error begins with a field
		if from := v.settings[key].From; from != "" {
			err = fmt.Errorf("%s: %w", from, err)
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// Get returns the value of a field. It panics if the table does not have the key.
func (v Values) Get(key string) string { return v.Value(key).Text }

// Bool returns the value of a Bool field.
func (v Values) Bool(key string) bool { return v.Get(key) == "true" }

// Int returns the value of an Int field.
func (v Values) Int(key string) int {
	n, _ := strconv.Atoi(v.Get(key)) // already checked
	return n
}

// Duration returns the value of a Duration field.
func (v Values) Duration(key string) time.Duration {
	d, _ := app.ParseDuration(v.Get(key)) // already checked
	return d
}

// Value returns the value of a field with its source.
func (v Values) Value(key string) Value {
	if value, ok := v.settings[key]; ok {
		return value
	}
	return v.fallback(key)
}

// fallback returns the value that a field has if no source sets it.
func (v Values) fallback(key string) Value {
	f, err := v.table.field(key)
	if err != nil {
		panic(err)
	}
	if f.Inherit == nil {
		return Value{Text: f.Default, Layer: Default}
	}
	text, from := f.Inherit(v.Get)
	text, _ = f.canonical(text)
	return Value{Text: text, Layer: Default, From: from}
}

// with returns a copy of v in which changes override the settings.
func (v Values) with(changes Settings) Values {
	settings := maps.Clone(v.settings)
	maps.Copy(settings, changes)
	return Values{table: v.table, settings: settings}
}
