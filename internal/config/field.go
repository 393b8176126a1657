package config

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/lib/phrase"
)

// Levels is the kind of a field that maps names to log levels, such as "chat=debug,peer=info". In a
// file, the value can also be a YAML mapping. The other kinds are in package app: Text, Int, Bool,
// Duration, Enum, File and HostPort.
const Levels app.Kind = "levels"

// Live says when a field can change.
type Live string

// When a field can change.
const (
	// AtStart means that a change needs a restart. It is the default.
	AtStart Live = "no"
	// WhileStopped means that the field can change only while membership (gossip) does not run.
	WhileStopped Live = "before member start"
	// Always means that the field can change at any time.
	Always Live = "yes"
)

// maxText is the longest value in bytes. Paths on Linux have at most 4096.
const maxText = 4096

// Field is one setting.
type Field struct {
	// Key is lower case, with dashes.
	Key  string
	Kind app.Kind
	// Default is the value if no source sets the field.
	Default string
	// DefaultDoc describes a default that is only known at the start, for the documentation.
	DefaultDoc string
	// Inherit, if set, computes a default from other fields, which it reads with get. from
	// describes the origin of that default for users. Flags of fields with Inherit are not in
	// --help.
	Inherit func(get func(key string) string) (value, from string)
	// Values are the allowed values of an Enum, or of each name in Levels.
	Values []string
	// Names are the allowed names in Levels.
	Names []string
	// Summary is one line in lower case, without a full stop.
	Summary string
	Live    Live
	// Group is the heading in documentation.
	Group string
	// Check can reject a value of the right kind. It may be nil.
	Check func(value string) error
}

// Env returns the name of the environment variable, such as PEERLAB_LOG_LEVEL for log-level.
func (f Field) Env() string {
	return EnvPrefix + strings.ToUpper(strings.ReplaceAll(f.Key, "-", "_"))
}

// Usage returns the summary and the allowed values, for the help of a flag.
func (f Field) Usage() string {
	if f.Kind != app.Enum {
		return f.Summary
	}
	return f.Summary + "; one of " + strings.Join(f.Values, ", ")
}

// offers returns the values of a field for completion.
func (f Field) offers() []string {
	switch f.Kind {
	case app.Bool:
		return []string{"true", "false"}
	case Levels:
		var out []string
		for _, name := range f.Names {
			for _, value := range f.Values {
				out = append(out, name+"="+value)
			}
		}
		return out
	default:
		return f.Values
	}
}

// parse checks a value and returns its canonical form.
func (f Field) parse(text string) (string, error) {
	switch {
	case len(text) > maxText:
		return text, fmt.Errorf("the text has %d bytes; the limit is %d", len(text), maxText)
	case !utf8.ValidString(text) || strings.ContainsFunc(text, unicode.IsControl):
		return text, fmt.Errorf("%q contains a control character", text)
	}
	if strings.IndexAny(text, "“”„‘’«") == 0 {
		return text, fmt.Errorf("%s begins with a typographic quote; write \", or no quote", text)
	}
	value, err := f.canonical(text)
	if err == nil && f.Check != nil {
		err = f.Check(value)
	}
	return value, err
}

// canonical returns a value in its usual form, or unchanged with an error.
func (f Field) canonical(text string) (string, error) {
	switch f.Kind {
	case app.Bool:
		b, err := strconv.ParseBool(text)
		if err != nil {
			return text, fmt.Errorf("%q is not true or false", text)
		}
		return strconv.FormatBool(b), nil
	case app.Int:
		n, err := strconv.Atoi(text)
		if err != nil {
			return text, fmt.Errorf("%q is not a whole number", text)
		}
		return strconv.Itoa(n), nil
	case app.Duration:
		d, err := app.ParseDuration(text)
		if err != nil {
			return text, fmt.Errorf("%q is not a duration such as 300ms, 1.5s or 2m", text)
		}
		return zeros.ReplaceAllString(d.String(), "$1"), nil
	case app.Enum:
		return text, phrase.OneOf(text, f.Values)
	case Levels:
		return f.levels(text)
	default:
		return text, nil
	}
}

// levels checks and sorts NAME=VALUE,….
func (f Field) levels(text string) (string, error) {
	levels := ParseLevels(text)
	for _, name := range slices.Sorted(maps.Keys(levels)) {
		if err := f.checkLevel(name, levels[name]); err != nil {
			return text, fmt.Errorf("%w; write NAME=LEVEL, such as %s=%s", err, f.Names[0], f.Values[0])
		}
	}
	return FormatLevels(levels), nil
}

func (f Field) checkLevel(name, level string) error {
	if name == "" {
		return errors.New("a name is empty")
	}
	if err := phrase.OneOf(name, f.Names); err != nil {
		return err
	}
	if level == "" {
		return fmt.Errorf("the level of %s is empty", name)
	}
	return phrase.OneOf(level, f.Values)
}

// ParseLevels turns the value of a Levels field into a map.
func ParseLevels(value string) map[string]string {
	out := map[string]string{}
	for part := range strings.SplitSeq(value, ",") {
		if part = strings.TrimSpace(part); part != "" {
			name, level, _ := strings.Cut(part, "=")
			out[name] = level
		}
	}
	return out
}

// FormatLevels turns a map into the value of a Levels field.
func FormatLevels(levels map[string]string) string {
	names := slices.Sorted(maps.Keys(levels))
	return strings.Join(phrase.Each(names, func(name string) string { return name + "=" + levels[name] }), ",")
}

// zeros matches the end of a duration such as 1h0m0s, which is shown as 1h.
var zeros = regexp.MustCompile(`([hm])(0m)?0s$`)
