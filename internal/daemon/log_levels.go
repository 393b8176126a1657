package daemon

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/rs/zerolog"
)

// This file filters log lines by level. There is one base level, and a component (a part of the
// daemon, such as chat) can have a level of its own that overrides it.

// LogLevels are the levels of the log, lowest first.
var LogLevels = []string{"trace", "debug", "info", "warn", "error", "disabled"}

// levelSet says which lines to write. It is immutable, so readers need no lock.
type levelSet struct {
	base  zerolog.Level            // for components that are not in own
	own   map[string]zerolog.Level // by component
	least zerolog.Level            // the lowest of all levels
}

func newLevels(base zerolog.Level, own map[string]zerolog.Level) *levelSet {
	return &levelSet{base: base, own: own, least: slices.Min(append(slices.Collect(maps.Values(own)), base))}
}

// writes reports whether to write a rendered line.
func (v *levelSet) writes(level zerolog.Level, line []byte) bool {
	if len(v.own) > 0 { // otherwise the component does not matter
		if own, ok := v.own[componentOf(line)]; ok {
			return level >= own
		}
	}
	return level >= v.base
}

// levelSampler drops a line before it is rendered, if its level is too low for every component. A
// zerolog.Sampler cannot see the component of a line, so Logs.WriteLevel checks again after
// rendering.
type levelSampler struct{ logs *Logs }

func (w levelSampler) Sample(level zerolog.Level) bool { return level >= w.logs.levels.Load().least }

// componentField finds the component of a line. Loggers must add the component before all other
// fields.
var componentField = regexp.MustCompile(`^\{("level":"\w+",)?"component":"([^"]*)"`)

func componentOf(line []byte) string {
	found := componentField.FindSubmatch(line)
	if found == nil {
		return ""
	}
	return string(found[2])
}

// Level returns the lowest level to write, for components without their own.
func (l *Logs) Level() string { return l.levels.Load().base.String() }

// SetLevel changes the lowest level to write. See LogLevels.
func (l *Logs) SetLevel(level string) error {
	lv, err := parseLevel(level)
	if err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.levels.Store(newLevels(lv, l.levels.Load().own))
	return nil
}

// Components returns the names that can have their own levels, sorted.
func (l *Logs) Components() []string { return l.components }

// ComponentLevels returns a copy of the levels of components.
func (l *Logs) ComponentLevels() map[string]string {
	out := map[string]string{}
	for name, level := range l.levels.Load().own {
		out[name] = level.String()
	}
	return out
}

// SetComponentLevels replaces the levels of all components. Components that are not in want have no
// level of their own.
func (l *Logs) SetComponentLevels(want map[string]string) error {
	own := map[string]zerolog.Level{}
	for _, name := range slices.Sorted(maps.Keys(want)) {
		if !slices.Contains(l.components, name) {
			return fmt.Errorf("unknown log component %q: use one of %s", name, strings.Join(l.components, ", "))
		}
		level, err := parseLevel(want[name])
		if err != nil {
			return err
		}
		own[name] = level
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.levels.Store(newLevels(l.levels.Load().base, own))
	return nil
}

func parseLevel(level string) (zerolog.Level, error) {
	lv, err := zerolog.ParseLevel(level)
	if err != nil || !slices.Contains(LogLevels, level) {
		return 0, fmt.Errorf("log level %q: must be one of %s", level, strings.Join(LogLevels, ", "))
	}
	return lv, nil
}
